// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/enrolment.hpp"
#include "apps/cli/command_list.hpp"
#include "apps/commands/cluster/login.hpp"
#include "apps/commands/cluster/tls_enrolment.hpp"
#include "apps/commands/setup/former_node.hpp"
#include "apps/commands/setup/node_launch.hpp"
#include "apps/commands/setup/own_user.hpp"
#include "config/node/node_credential.hpp"
#include "config/node/saved_managers.hpp"
#include "config/node/values.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/os/endpoints.hpp"
#include "tls/invitation.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Returns whether *file* has the credential that *x* was redeemed for.
bool is_redeemed(const std::filesystem::path& file,
                 const proto::Invitation& x) {
  auto own = tls::load_credential(file);
  return own && own.value().holder().name() == x.holder().name()
         && own.value().holder().since_ms() == x.holder().since_ms();
}

exit_code join_as_client(context& ctx, const proto::Invitation& x,
                         const host_port& issuer) {
  auto code = is_redeemed(client_credential_file(), x)
                ? exit_code::success
                : join_cluster(ctx, issuer, x, {});
  return code == exit_code::success ? begin_profile(ctx, issuer, x.product())
                                    : code;
}

result<std::string> own_address_towards(const host_port& manager) {
  auto found
    = resolve_host(manager.host, manager.port, std::chrono::seconds{5});
  for (auto& there : found ? found.value() : endpoints{})
    if (auto here = source_for(there))
      return here->host();
  return error{ec::unreachable, "this machine has no route to the manager at "
                                  + to_string(manager)};
}

/// The steps that make this machine a node. Each is safe to repeat.
class node_join {
public:
  node_join(context& ctx, proto::Invitation x, host_port issuer)
    : ctx_(ctx),
      invitation_(std::move(x)),
      issuer_(std::move(issuer)) {
    // nop
  }

  exit_code run(const arguments& args) {
    if (auto okay = plan(args); !okay)
      return report_setup_error(ctx_, okay.error());
    auto is_repeat = is_redeemed(credential_file_of(config_), invitation_);
    // The node may have learned of managers since the invitation was made.
    if (auto saved = read_managers(config_.managers_file()); saved && is_repeat)
      managers_ = std::move(saved.value());
    auto code = is_repeat ? exit_code::success : redeem();
    if (code == exit_code::success && outline_.is_manager)
      code = add_manager();
    if (code != exit_code::success)
      return code;
    auto done = save_managers(config_.managers_file(), managers_);
    if (done)
      done = write_config(site_, outline_);
    if (!done)
      return report_setup_error(ctx_, done.error());
    ctx_.out << "this machine is " << describe(invitation_.holder()) << ", at "
             << to_string(outline_.address) << '\n';
    if (outline_.is_manager && managers_.size() == 2)
      ctx_.out << "two managers need each other; with a third, the cluster "
                  "survives the loss of one\n";
    return launch_node(ctx_, site_, config_, admin_);
  }

private:
  /// Checks all that it can before the invitation is used up.
  result<> plan(const arguments& args) {
    auto site = COPPICE_TRY(machine_site());
    auto address = COPPICE_TRY(given_address(args, site));
    auto managers
      = COPPICE_TRY(parse_managers(invitation_.directions().managers()));
    site_ = std::move(site);
    managers_ = std::move(managers);
    outline_ = {invitation_.holder().name(),
                site_.data,
                address,
                invitation_.directions().cluster(),
                invitation_.holder().kind() == proto::Identity::MANAGER,
                choose_worker_user(site_, false)};
    outline_.address.host
      = COPPICE_TRY(outline_.address.host.empty() ? own_address_towards(issuer_)
                                                  : outline_.address.host);
    COPPICE_TRY(check_other_membership());
    config_ = COPPICE_TRY(planned_config(site_, outline_));
    return replaces_single_node() ? check_former_node(site_, config_) : ok();
  }

  /// Returns whether the site has a credential for this node of this cluster.
  bool is_member(const node_config& x) const {
    auto own = tls::load_credential(credential_file_of(x));
    return own && own.value().holder().name() == outline_.id
           && tls::pin_of(own.value().issuer) == invitation_.authority();
  }

  result<> check_other_membership() const {
    if (site_.is_replaceable || !site_.config || !has_credential(*site_.config)
        || is_member(*site_.config))
      return ok();
    return error{ec::conflict,
                 "this machine is set up as node " + site_.config->node.id
                   + " already; to replace that node, stop it, and move "
                   + site_.config_file.string() + " away"};
  }

  bool replaces_single_node() const {
    return site_.is_replaceable && !is_member(config_);
  }

  exit_code redeem() {
    proto::JoinRequest request;
    auto hosts = hosts_of(config_);
    request.mutable_hosts()->Add(hosts.begin(), hosts.end());
    auto file = credential_file_of(config_);
    if (auto okay = tls::prepare_private_file(site_.config_file); !okay)
      return report_setup_error(ctx_, okay.error());
    auto own = enrol({issuer_}, invitation_, std::move(request),
                     ctx_.connection().patience);
    if (!own)
      return report_refused_join(ctx_, own.error());
    auto done = replaces_single_node()
                  ? set_former_node_aside(ctx_, site_, config_)
                  : ok();
    if (done)
      done = tls::save_private_file(file, to_pem(own.value()));
    return done ? exit_code::success : report_setup_error(ctx_, done.error());
  }

  /// Adds this manager to the cluster, and learns who else is one by now.
  exit_code add_manager() {
    auto admin = grant_own_user(config_);
    if (!admin)
      return report_setup_error(ctx_, admin.error());
    admin_ = std::move(admin.value());
    admin_.others.push_back(issuer_);
    for (auto& x : managers_)
      admin_.others.push_back(x.address);
    // The local port may still belong to nobody, or to another cluster.
    auto elsewhere = admin_;
    elsewhere.address = issuer_;
    context cluster{elsewhere, ctx_.out, ctx_.err};
    if (auto code = add_own_manager(cluster, config_);
        code != exit_code::success)
      return code;
    proto::Request request;
    request.mutable_managers();
    auto reply = COPPICE_TRY(cluster.ask(request));
    managers_.clear();
    for (auto& x : reply.managers().managers())
      if (auto address = parse_host_port(x.address()); address && !x.removed())
        managers_.push_back({x.name(), address.value()});
    return exit_code::success;
  }

  context& ctx_;
  proto::Invitation invitation_;
  host_port issuer_;
  node_site site_;
  node_outline outline_;
  node_config config_;
  manager_list managers_;
  client_options admin_;
};

result<action> prepare_cluster_join(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1, "the invitation"));
  auto x = COPPICE_TRY(read_single_invitation(args.words[0]));
  auto issuer = parse_host_port(x.directions().address());
  if (!issuer)
    return usage_error("that invitation has no address, because it is from "
                       "'coppice tls invite'; use 'coppice tls join'");
  if (!is_node(x.holder()) && args.has("address"))
    return usage_error("--address is for managers and workers");
  return action{[x, at = issuer.value(), args](context& ctx) {
    return is_node(x.holder()) ? node_join{ctx, x, at}.run(args)
                               : join_as_client(ctx, x, at);
  }};
}

} // namespace

const command join_command_info{
  .name = "join",
  .brief = "join a cluster with an invitation",
  .synopsis = "[options] WORD",
  .text
  = "'coppice invite' prints the whole line. A person gets a credential for\n"
    "the command line, Python and the dashboard.\n"
    "\n"
    "A manager or worker gets its config file and credential. If the systemd\n"
    "service is installed, run the command as root: it starts the service,\n"
    "and waits until a manager is ready. Otherwise it prints the command that\n"
    "starts the node. The data of a single node on this machine is renamed,\n"
    "not deleted. The command is safe to repeat, and never overwrites a\n"
    "config file that you have edited.\n"
    "\n"
    "Example: coppice join invite_Zm9v\n",
  .declare = declare_address,
  .prepare = prepare_cluster_join,
  .remote = false,
};

} // namespace coppice
