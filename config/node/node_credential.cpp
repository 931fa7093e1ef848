// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/node_credential.hpp"

#include "config/node/file_options.hpp"
#include "config/node/worker_rights.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/os/wall_clock.hpp"

#include <set>
#include <string>

namespace coppice {

namespace {

/// Adds the addresses of this machine for which a wildcard stands.
void add_own_addresses(const host_port& wildcard, std::set<std::string>& to) {
  for (auto& x : own_endpoints())
    if (to.size() < tls::max_hosts / 2
        && (wildcard.host == "::" || x.address.ss_family == AF_INET))
      to.insert(x.host());
}

result<tls::keyring_ptr> load_keyring(const node_config& x) {
  auto keys = tls::keyring::open(x.tls_folder(), x.node.insecure);
  if (!keys)
    return keys;
  auto own = keys.value()->get()->own;
  auto fits = check_holder(x, own.holder());
  // Skip the expiry check where the node can recover: a manager can sign a new
  // certificate for itself, and a fleet's node can join again.
  if (fits && !own.issuer_secret && x.fleet().empty())
    fits = tls::check_dates(own.own.get(), wall_clock_ms());
  if (!fits)
    return error{ec::invalid_argument,
                 credential_file_of(x).string() + ": " + fits.error().message};
  return keys;
}

} // namespace

std::filesystem::path credential_file_of(const node_config& x) {
  return x.tls_folder() / tls::credential_file_name;
}

bool has_credential(const node_config& x) {
  // A folder that cannot be read must not turn TLS off.
  std::error_code err;
  return std::filesystem::exists(credential_file_of(x), err)
         || (err && std::filesystem::is_directory(x.tls_folder(), err));
}

tls::host_list hosts_of(const node_config& x) {
  if (!x.node.roles.gateway)
    return {};
  auto name = own_host_name();
  std::set<std::string> all{name, x.node.id, "localhost", "127.0.0.1", "::1"};
  for (auto& place :
       {std::optional{x.http.listen}, x.http.dashboard, x.http.public_listen}) {
    if (place && is_wildcard(*place))
      add_own_addresses(*place, all);
    else if (place)
      all.insert(place->host);
  }
  all.insert(x.node.advertise.host);
  for (auto& manager : x.cluster.managers)
    if (manager.node == x.node.id)
      all.insert(manager.address.host);
  all.insert(x.tls.hosts.begin(), x.tls.hosts.end());
  std::erase_if(all, [](auto& host) { return !tls::is_host(host); });
  return {all.begin(), all.end()};
}

/// Checks that a credential of *holder* fits this node's id and role.
result<> check_holder(const node_config& x, const proto::Identity& holder) {
  auto is_manager = x.node.roles.manager;
  if (holder.name() == x.node.id && is_node(holder)
      && (!is_manager || holder.kind() == proto::Identity::MANAGER))
    return ok();
  auto wanted = (is_manager ? "manager " : "worker ") + x.node.id;
  return error{ec::invalid_argument,
               "it is for " + describe(holder) + ", but this node is " + wanted
                 + "; ask for 'coppice tls invite " + wanted + "'"};
}

result<node_security> load_security(const node_config& x) {
  COPPICE_TRY(check_file_options(x));
  auto rights = COPPICE_TRY(load_rights(x));
  node_security out{std::move(rights), nullptr, nullptr};
  if (has_credential(x))
    out.keys = COPPICE_TRY(load_keyring(x));
  if (x.http.certificate.empty() || !x.node.roles.gateway)
    return out;
  auto web = tls::web_certificate::open(
    {x.http.certificate, x.http.key.empty() ? x.http.certificate : x.http.key});
  if (!web)
    return error{ec::invalid_argument,
                 x.where("http.certificate") + ": " + web.error().message};
  out.web = std::move(web.value());
  return out;
}

void add_troubles(const node_config& config, const node_security& x,
                  std::vector<std::string>& out) {
  auto& secrets = x.commands.secrets;
  for (auto& trouble :
       {x.web ? x.web->trouble(wall_clock_ms()) : std::nullopt,
        secrets ? secrets->trouble(config.node.id) : std::nullopt})
    if (trouble)
      out.push_back(*trouble);
  if (!x.keys && has_credential(config))
    out.push_back("the node uses its credential only after 'coppice regenerate "
                  + config.node.id + "'");
}

} // namespace coppice
