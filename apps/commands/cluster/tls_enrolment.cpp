// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/cluster/tls_enrolment.hpp"

#include "actors/links/enrolment.hpp"
#include "apps/render/text.hpp"
#include "config/node/node_credential.hpp"
#include "config/node/options.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/os/wall_clock.hpp"
#include "tls/dial.hpp"
#include "tls/invitation.hpp"

namespace coppice {

namespace {

namespace fs = std::filesystem;

constexpr auto packaged_config_file = "/etc/coppice/node.conf";

exit_code report_enrolment_error(context& ctx, const error& why) {
  ctx.complain(why.message);
  return exit_code::usage;
}

result<node_config> load_enrolment_config(const fs::path& file) {
  if (std::error_code err;
      file.empty() && !fs::exists(packaged_config_file, err))
    return error{ec::invalid_argument,
                 "--config FILE is missing: the config file of this node"};
  // Load as insecure: the listen address may require the credential that does
  // not exist yet.
  return load(file.empty() ? packaged_config_file : file,
              {{"node.insecure", "yes", "--node.insecure"}});
}

/// Where to save the credential for an invitation, and the host names that its
/// certificate must cover.
struct enrolment {
  fs::path file;
  tls::host_list hosts{};
};

result<enrolment> plan_enrolment(const proto::Identity& holder,
                                 const fs::path& config_file) {
  if (is_node(holder)) {
    auto config = COPPICE_TRY(load_enrolment_config(config_file));
    if (auto fits = check_holder(config, holder); !fits)
      return error{ec::invalid_argument,
                   "the invitation: " + fits.error().message};
    return enrolment{credential_file_of(config), hosts_of(config)};
  }
  if (!config_file.empty())
    return error{ec::invalid_argument, "the invitation is for "
                                         + describe(holder)
                                         + ", and --config is for nodes"};
  if (client_credential_file().empty())
    return error{ec::invalid_argument,
                 "set COPPICE_CREDENTIAL to the file for the credential"};
  return enrolment{client_credential_file()};
}

/// Refuses a join that would overwrite somebody else's credential.
result<> check_replaceable(const fs::path& file, const proto::Invitation& x) {
  if (std::error_code ignored; !fs::exists(file, ignored))
    return ok();
  auto old = tls::load_credential(file);
  if (old && old.value().holder().name() == x.holder().name()
      && (!old.value().issuer_secret
          || tls::pin_of(old.value().issuer) == x.authority()))
    return ok();
  return error{
    ec::conflict,
    file.string() + " has "
      + (old ? "another credential, of " + describe(old.value().holder())
             : "other contents")
      + "; rename or remove that file first"
      + (is_node(x.holder()) ? ""
                             : ", or set COPPICE_CREDENTIAL to another file")};
}

exit_code save_credential(context& ctx, const fs::path& file,
                          const tls::credential& x) {
  std::error_code ignored;
  auto is_first = !fs::exists(file, ignored);
  if (auto saved = tls::save_private_file(file, to_pem(x)); !saved)
    return report_enrolment_error(ctx, saved.error());
  ctx.out << describe(x.holder()) << " has its credential in "
          << printable(file.string()) << "\n";
  if (is_node(x.holder()) && is_first)
    ctx.out << "the node uses TLS from its next start or regeneration\n";
  return exit_code::success;
}

} // namespace

exit_code create_credential(context& ctx, const fs::path& config_file) {
  auto config = load_enrolment_config(config_file);
  return config ? create_credential(ctx, config.value())
                : report_enrolment_error(ctx, config.error());
}

exit_code create_credential(context& ctx, const node_config& x) {
  auto file = credential_file_of(x);
  if (!x.node.roles.manager)
    return report_enrolment_error(
      ctx,
      {ec::invalid_argument,
       "node " + x.node.id + " is not a manager; it needs 'coppice tls join'"});
  if (has_credential(x))
    return report_enrolment_error(
      ctx,
      {ec::conflict, file.string()
                       + " exists already; 'coppice tls replace' gives the "
                         "cluster a new CA"});
  auto made = tls::found_cluster(x.node.id, hosts_of(x),
                                 {wall_clock_ms(), x.tls.validity});
  if (!made)
    return report_enrolment_error(ctx, made.error());
  auto code = save_credential(ctx, file, made.value());
  if (code == exit_code::success)
    ctx.out << "then invite all others: coppice tls invite "
               "manager|worker|client NAME\n";
  return code;
}

exit_code join_cluster(context& ctx, const host_port& manager,
                       const proto::Invitation& invitation,
                       const fs::path& config) {
  auto plan = plan_enrolment(invitation.holder(), config);
  if (!plan)
    return report_enrolment_error(ctx, plan.error());
  auto& [file, hosts] = plan.value();
  // Check the file first, because joining uses up the invitation.
  auto ready = check_replaceable(file, invitation);
  if (ready)
    ready = tls::prepare_private_file(file);
  if (!ready)
    return report_enrolment_error(ctx, ready.error());
  proto::JoinRequest request;
  request.mutable_hosts()->Add(hosts.begin(), hosts.end());
  auto own = enrol({manager}, invitation, std::move(request),
                   ctx.connection().patience);
  if (own)
    return save_credential(ctx, file, own.value());
  return report_refused_join(ctx, own.error());
}

result<proto::Invitation> read_single_invitation(const std::string& word) {
  auto x = tls::parse_invitation(word);
  if (x && x.value().holder().kind() == proto::Identity::FLEET)
    return usage_error("that is the invitation of a fleet; save it in a file, "
                       "and run 'coppice node --join FILE'");
  return x;
}

exit_code report_refused_join(context& ctx, const error& why) {
  ctx.complain(why.message);
  return why.code == ec::invalid_argument ? exit_code::refused
                                          : exit_code::no_cluster;
}

} // namespace coppice
