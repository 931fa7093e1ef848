// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/fleet_config.hpp"

#include "config/node/values.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/os/gpu_devices.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "tls/invitation.hpp"

#include <algorithm>
#include <cstdlib>

namespace coppice {

namespace {

result<proto::Invitation> read_fleet_invitation(std::string_view text) {
  // The file may also contain what `coppice tls invite` printed on standard
  // error.
  auto x = tls::parse_invitation(text.substr(0, text.find("\ncoppice: ")));
  if (x && x.value().holder().kind() != proto::Identity::FLEET)
    return error{ec::invalid_argument,
                 "that invitation is for " + describe(x.value().holder())
                   + ", not for a fleet; use 'coppice tls join'"};
  return x;
}

result<> check_fleet_options(const node_config& x) {
  auto refuse = [&](const char* key, const std::string& why) {
    return error{ec::invalid_argument,
                 x.where(key) + ": a node of fleet " + x.fleet() + ' ' + why};
  };
  if (x.node.roles != node_roles{.manager = false})
    return refuse("node.roles", "can only be a worker");
  if (!x.node.id.starts_with(x.fleet() + '-'))
    return refuse("node.id", "chooses its name, or needs one that begins with '"
                               + x.fleet() + "-'");
  if (x.worker.labels.at("fleet") != x.fleet())
    return refuse("worker.labels", "has the label fleet=" + x.fleet());
  if (!x.tls.dir.empty())
    return refuse("tls.dir", "keeps its credential in its own folder");
  if (!x.data.create)
    return refuse("data.create", "creates its own folder");
  return ok();
}

/// Returns a listen address, with port 0, that *managers* can connect to.
host_port listener_for(const std::vector<host_port>& managers) {
  auto is_v6 = std::ranges::any_of(
    managers, [](auto& x) { return x.host.find(':') != std::string::npos; });
  if (std::ranges::all_of(managers, is_loopback))
    return {is_v6 ? "::1" : "127.0.0.1", 0};
  return {is_v6 ? "::" : "0.0.0.0", 0};
}

void set_fleet_defaults(node_config& x) {
  if (x.node.id.empty())
    x.node.id = x.fleet() + '-' + make_idempotency_key().substr(0, 10);
  if (x.worker.managers.empty())
    for (auto& text : x.invitation.managers())
      if (auto address = parse_host_port(text))
        x.worker.managers.push_back(address.value());
  if (!x.origins.contains("node.roles"))
    x.node.roles.manager = false;
  if (!x.origins.contains("node.listen"))
    x.node.listen = listener_for(x.worker.managers);
  if (!x.origins.contains("cluster.name"))
    x.cluster.name = x.invitation.cluster();
  if (!x.origins.contains("worker.gpus"))
    x.worker.gpus = find_gpus("/", list_nvidia_gpus()).names;
  x.worker.labels.emplace("fleet", x.fleet());
  if (auto* scratch = std::getenv("TMPDIR"); x.data.dir.empty())
    x.data.dir = scratch && *scratch ? scratch : "/var/tmp";
}

} // namespace

result<> apply_fleet(node_config& x, std::string_view text) {
  auto read = read_fleet_invitation(text);
  if (!read)
    return error{read.error().code,
                 x.node.join.string() + ": " + read.error().message};
  x.invitation = std::move(read.value());
  set_fleet_defaults(x);
  x.data.dir = x.data.dir / ("coppice-" + x.node.id) / "data";
  return check_fleet_options(x);
}

} // namespace coppice
