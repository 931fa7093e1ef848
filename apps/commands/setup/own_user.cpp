// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/setup/own_user.hpp"

#include "apps/client/profile.hpp"
#include "apps/commands/cluster/login.hpp"
#include "config/node/node_credential.hpp"
#include "config/node/state_folder.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/os/wall_clock.hpp"
#include "tls/renewal.hpp"

#include <unistd.h>

namespace coppice {

namespace {

proto::Identity own_identity() {
  auto login = user_at_host();
  login.resize(login.rfind('@'));
  proto::Identity out;
  out.set_kind(proto::Identity::CLIENT);
  out.set_role(proto::ADMIN);
  out.set_name(check_holder_name(login) ? login
                                        : "uid-" + std::to_string(::geteuid()));
  out.set_since_ms(wall_clock_ms());
  return out;
}

result<> save_own_credential(const node_config& x,
                             const std::filesystem::path& file) {
  auto manager = COPPICE_TRY(tls::load_credential(credential_file_of(x)));
  auto secret = tls::make_key();
  auto granted = COPPICE_TRY(tls::grant(
    manager, {own_identity(), secret, {}, wall_clock_ms(), x.tls.validity}));
  return tls::save_private_file(file, tls::private_pem(secret) + granted);
}

} // namespace

result<client_options> grant_own_user(const node_config& x) {
  client_options out;
  out.credential = own_credential_file();
  if (out.credential.empty())
    return error{ec::invalid_argument,
                 "there is no folder for your "
                 "credential; set HOME or XDG_STATE_HOME"};
  out.address = x.node.listen;
  if (is_wildcard(out.address))
    out.address.host = out.address.host == "::" ? "::1" : "127.0.0.1";
  out.patience = out.persistence;
  // Python's sign-in stays valid until the node runs and issues the next one.
  auto known = load_profile(out.credential);
  auto profile = known ? known.value() : proto::ClientProfile{};
  profile.clear_managers();
  profile.add_managers(to_string(out.address));
  profile.set_managers_file(
    x.cluster.has_saved_managers ? x.managers_file().string() : "");
  auto done = save_profile(out.credential, profile);
  if (done)
    done = save_own_credential(x, out.credential);
  return done ? result<client_options>{out} : done.error();
}

void welcome_own_user(context& ctx) {
  // Output that is not a terminal may be a log that other users can read.
  auto is_private = ::isatty(STDOUT_FILENO) == 1;
  if (auto link = sign_in_everywhere(ctx, is_private); !link)
    ctx.complain("warning: Python and the dashboard need 'coppice login'");
  else if (!link->empty())
    ctx.out << "the dashboard is at " << *link
            << (is_private ? ""
                           : "; 'coppice login' prints a link that signs "
                             "you in")
            << '\n';
  if (auto used = find_client_credential(); used != ctx.connection().credential)
    ctx.out << "clients still use " << used.string()
            << "; for this node: export COPPICE_CREDENTIAL="
            << ctx.connection().credential.string() << '\n';
  ctx.out.flush();
}

} // namespace coppice
