// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/setup/node_site.hpp"

#include "config/node/node_credential.hpp"
#include "config/node/options.hpp"
#include "config/node/state_folder.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/strings.hpp"
#include "tls/renewal.hpp"

#include <boost/algorithm/string/replace.hpp>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace coppice {

namespace {

bool is_present(const std::filesystem::path& x) {
  return ::access(x.c_str(), F_OK) == 0;
}

bool has_systemd_service() {
  const std::array<std::filesystem::path, 4> folders{
    "/etc/systemd/system", "/lib/systemd/system", "/usr/lib/systemd/system",
    "/usr/local/lib/systemd/system"};
  return is_present("/run/systemd/system")
         && std::ranges::any_of(
           folders, [](auto& x) { return is_present(x / "coppice.service"); });
}

/// Returns what the package or `coppice node` writes for a single node.
std::string single_node_text(const node_site& site, const std::string& id) {
  if (!site.is_service)
    return config_text({id, site.data});
  std::error_code ignored;
  auto program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  auto sample = read_file(program.parent_path() / "../share/coppice/node.conf");
  return sample ? boost::algorithm::replace_all_copy(sample.value(), "@ID@", id)
                : "";
}

result<node_site> with_config(node_site x) {
  if (!is_present(x.config_file))
    return x;
  auto config = COPPICE_TRY(load_unchecked(x.config_file, {}));
  auto text = COPPICE_TRY(read_file(x.config_file));
  x.is_replaceable = text == single_node_text(x, config.node.id);
  auto& found = x.config.emplace(std::move(config));
  x.is_generated = text
                   == config_text({found.node.id, x.data, found.node.advertise,
                                   found.cluster.name, found.node.roles.manager,
                                   found.worker.user});
  return x;
}

/// A generated file may only get another address.
bool may_write(const node_site& site, const node_outline& x) {
  return site.is_replaceable
         || (site.is_generated && site.config && site.config->node.id == x.id
             && site.config->cluster.name == x.cluster
             && site.config->node.roles.manager == x.is_manager);
}

} // namespace

result<node_site> user_site() {
  auto folder = user_state_folder();
  if (folder.empty())
    return error{ec::invalid_argument,
                 "there is no folder for the node; set HOME or XDG_STATE_HOME"};
  return with_config({folder / "node.conf", folder / "node"});
}

result<node_site> machine_site() {
  if (!has_systemd_service())
    return user_site();
  if (::geteuid() != 0)
    return error{ec::invalid_argument,
                 "this machine has the service coppice; run the command as "
                 "root, for example with sudo"};
  return with_config({"/etc/coppice/node.conf", "/var/lib/coppice/node", true});
}

std::string default_node_name() {
  auto out = own_host_name();
  std::erase_if(out, [](char c) { return !is_name({&c, 1}, 1); });
  return out.empty() ? "node" : out;
}

result<node_config> planned_config(const node_site& site,
                                   const node_outline& x) {
  if (!site.config || may_write(site, x)) {
    auto settings
      = COPPICE_TRY(parse_settings(config_text(x), site.config_file.string()));
    return load_unchecked({}, settings);
  }
  auto missing = missing_settings(*site.config, x);
  if (missing.empty())
    return *site.config;
  return error{
    ec::conflict,
    site.config_file.string()
      + " is not overwritten, because it has other settings; move it "
        "away, or put these into it and repeat the command: "
      + join(missing, "; ")};
}

result<> write_config(const node_site& site, const node_outline& x) {
  if (!may_write(site, x))
    return ok();
  // The user of the service must be able to read it from the first moment on.
  auto draft = site.config_file.string() + ".new";
  auto done = tls::prepare_private_file(site.config_file);
  if (done)
    done = replace_file(draft, config_text(x));
  if (done
      && (::chmod(draft.c_str(), 0644) != 0
          || ::rename(draft.c_str(), site.config_file.c_str()) != 0))
    done = file_refusal(site.config_file, "cannot be replaced", errno);
  return done ? sync_folder(site.config_file.parent_path()) : done;
}

result<> found_authority(const node_config& x) {
  if (has_credential(x))
    return ok();
  auto made = COPPICE_TRY(tls::found_cluster(
    x.node.id, hosts_of(x), {wall_clock_ms(), x.tls.validity}));
  return tls::save_private_file(credential_file_of(x), to_pem(made));
}

} // namespace coppice
