// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/service_listener.hpp"

#include "config/node/announced_host.hpp"
#include "gateway/host/service_desk.hpp"
#include "gateway/http/problem.hpp"
#include "gateway/http/server.hpp"
#include "runtime/os/log.hpp"

#include <caf/send.hpp>

#include <chrono>
#include <string>
#include <utility>

namespace coppice {

namespace {

/// A last resort: only gateways connect, and they have limits of their own.
http::server_limits limits_for_gateways() {
  http::server_limits x;
  x.header_bytes = 64 * 1024;
  x.body_bytes = uint64_t{256} << 20;
  x.bodies_bytes = uint64_t{512} << 20;
  x.connections = 100'000;
  // Longer than gateways keep idle connections, so that they close first.
  x.idle = std::chrono::milliseconds{120'000};
  // If a connection closes while a gateway sends a request, the gateway cannot
  // know whether it arrived, and asks elsewhere only if that is safe.
  x.last_request = std::chrono::milliseconds{50};
  return x;
}

class service_listener : public node_part {
public:
  ~service_listener() override {
    stop(true);
  }

  result<> start(const node_config& config, const node_surroundings& here) {
    auto desk = std::make_shared<forward::service_desk>(here.services);
    // A gateway on this node has had its time before.
    grace_
      = config.keeper.stop_timeout * (config.node.roles.gateway ? 1 : 4) / 6;
    auto where = config.service_address();
    http::server_options how;
    how.host = where.host;
    how.port = where.port;
    how.limits = limits_for_gateways();
    how.plan = forward::service_desk::plan;
    how.beside = desk;
    if (auto keys = here.security.keys)
      how.security = {[keys] { return keys->get()->for_cluster; }, keys,
                      keys->takes_plain()};
    auto answer
      = [desk, checks_account = !here.security.keys
                                && !config.node.insecure](auto x, auto to) {
          if (checks_account && !to->is_from_owner())
            to->respond(http::problem(403, "forbidden",
                                      "without TLS, a worker serves only "
                                      "gateways of root and of its own user"));
          else
            desk->serve(std::move(x), std::move(to));
        };
    auto server = http::server::start(std::move(how), std::move(answer));
    if (!server)
      return error{ec::system_failure,
                   config.where("worker.service_listen") + ": cannot listen on "
                     + to_string(where) + ": " + server.error().message};
    server_ = std::move(server.value());
    where.port = server_->port();
    log::info("node {} accepts requests to services on {}", config.node.id,
              to_string(where));
    auto own_machine_only = config.serves_own_machine_only();
    if (own_machine_only)
      log::warn("{}: services of node {} can only be reached from its own "
                "machine; set an address that the other machines can reach",
                config.where("worker.service_listen"), config.node.id);
    caf::anon_send(here.service_host,
                   listener_address{{announced_host(config, where), where.port},
                                    own_machine_only});
    return ok();
  }

  void stop(bool) override {
    if (server_)
      server_->stop(grace_);
    server_.reset();
  }

private:
  std::unique_ptr<http::server> server_;
  /// How long received requests may take while the node stops.
  std::chrono::milliseconds grace_{0};
};

} // namespace

result<std::unique_ptr<node_part>>
start_service_listener(const node_config& config, node_surroundings here) {
  auto x = std::make_unique<service_listener>();
  COPPICE_TRY(x->start(config, here));
  return std::unique_ptr<node_part>{std::move(x)};
}

} // namespace coppice
