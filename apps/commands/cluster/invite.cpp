// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The commands `invite` and `tls invite`.

#include "apps/commands/cluster/invite.hpp"

#include "apps/cli/command_list.hpp"
#include "apps/commands/cluster/person_options.hpp"
#include "config/node/saved_managers.hpp"
#include "config/node/values.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/spec/spec_check.hpp"
#include "tls/invitation.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// An invitation that a manager has issued.
struct issued_invitation {
  proto::Invitation word;
  proto::InviteReply reply;
};

using invitation_printer = exit_code (*)(context&, issued_invitation&);

result<> read_fleet_options(const arguments& args, proto::InviteRequest& out) {
  using std::chrono::days;
  auto life
    = COPPICE_TRY(args.duration("for", std::chrono::seconds{1}, days{3'650}));
  out.set_for_ms(life.value_or(days{30}).count());
  return ok();
}

result<> read_client_options(const arguments& args, proto::InviteRequest& out) {
  for (auto& product : args.texts("product"))
    if (auto okay = check_product_name(product); !okay)
      return okay;
    else if (!product.empty())
      out.add_products(product);
  if (args.has("user"))
    out.set_account(args.text("user"));
  if (auto okay = read_person(args, out.holder().name());
      (out.holder().role() == proto::MEMBER || out.has_account()) && !okay)
    return okay.error();
  if (out.holder().role() == proto::VIEWER && args.has("user"))
    return usage_error("a viewer runs no commands, so --user has no effect");
  return ok();
}

result<proto::InviteRequest> read_invite(const arguments& args,
                                         const proto::Identity& holder) {
  COPPICE_TRY(check_identity(holder));
  auto is_fleet = holder.kind() == proto::Identity::FLEET;
  if (has_person_options(args) && holder.kind() != proto::Identity::CLIENT)
    return usage_error("--product and --user are for clients");
  if (args.has("for") && !is_fleet)
    return usage_error("--for is for fleets");
  proto::InviteRequest out;
  *out.mutable_holder() = holder;
  COPPICE_TRY(is_fleet ? read_fleet_options(args, out)
                       : read_client_options(args, out));
  return out;
}

exit_code issue_invitation(context& ctx, const proto::InviteRequest& x,
                           invitation_printer print) {
  proto::Request request;
  *request.mutable_invite() = x;
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  auto made = tls::parse_invitation(reply.invite().word());
  if (!made)
    return ctx.complain_of_silence(made.error());
  issued_invitation out{std::move(made.value()), reply.invite()};
  // The cluster fills in a member's product, which an admin may change.
  if (!x.products().empty() && x.holder().role() != proto::MEMBER)
    out.word.set_product(x.products(0));
  return print(ctx, out);
}

result<action> invite_action(const arguments& args,
                             const proto::Identity& holder,
                             invitation_printer print) {
  auto request = COPPICE_TRY(read_invite(args, holder));
  return action{[x = request, print](context& ctx) {
    return issue_invitation(ctx, x, print);
  }};
}

std::string describe_terms(const proto::Identity& x) {
  return "for " + describe(x)
         + (is_node(x) ? "" : ", role " + std::string{role_name(x.role())})
         + "; valid for one use within an hour";
}

// -- tls invite ---------------------------------------------------------------

exit_code print_word(context& ctx, issued_invitation& x) {
  ctx.out << tls::encode_invitation(x.word) << '\n' << std::flush;
  if (x.word.holder().kind() == proto::Identity::FLEET)
    ctx.complain("this invitation is valid for any number of workers, until "
                 + tls::format_utc_minute(x.word.expires_ms())
                 + "; save it in a file, protect that file like an admin's "
                   "credential, and run: coppice node --join FILE");
  else
    ctx.complain(describe_terms(x.word.holder()) + ": coppice tls join "
                 + x.reply.address() + " WORD");
  return exit_code::success;
}

// -- invite -------------------------------------------------------------------

/// Returns whether a node of this name is up. One that is lost may be replaced.
bool is_node_up(context& ctx, const std::string& name) {
  proto::Request request;
  request.mutable_nodes();
  auto reply = ctx.cluster().ask(std::move(request));
  return reply
         && std::ranges::any_of(reply.value().nodes().nodes(), [&](auto& x) {
              return x.name() == name && x.state() == "healthy";
            });
}

/// Checks that the node of an invitation can join, and tells it the managers.
result<> direct_node(context& ctx, issued_invitation& x) {
  auto& holder = x.word.holder();
  auto is_manager = holder.kind() == proto::Identity::MANAGER;
  auto managers = list_of_managers(x.reply.managers());
  auto issuer = COPPICE_TRY(parse_host_port(x.reply.address()));
  if (managers.empty() && is_manager)
    return error{ec::conflict,
                 "manager " + x.word.issuer()
                   + " is a single node; run 'coppice init' on its machine"};
  if (holder.name() == x.word.issuer() || is_node_up(ctx, holder.name())
      || (!is_manager
          && std::ranges::count(managers, holder.name(),
                                &node_config::manager_address::node)
               > 0))
    return error{ec::conflict, "a node has the name " + holder.name()
                                 + " already; choose another"};
  if (managers.empty())
    managers.push_back({x.word.issuer(), issuer});
  x.word.mutable_directions()->set_cluster(x.reply.cluster());
  x.word.mutable_directions()->set_managers(show_managers(managers));
  return ok();
}

exit_code print_join_line(context& ctx, issued_invitation& x) {
  auto& holder = x.word.holder();
  if (auto okay = is_node(holder) ? direct_node(ctx, x) : ok(); !okay) {
    ctx.complain(okay.error().message);
    return exit_code::refused;
  }
  x.word.mutable_directions()->set_address(x.reply.address());
  ctx.out << "coppice join " << tls::encode_invitation(x.word) << '\n'
          << std::flush;
  ctx.complain("this line is " + describe_terms(holder)
               + "; treat it as a password");
  if (auto at = parse_host_port(x.reply.address());
      at && is_loopback(at.value()))
    ctx.complain("warning: other machines cannot reach " + x.reply.address()
                 + "; for them, run 'coppice init' first");
  if (x.reply.misses_member_workers())
    ctx.complain("warning: no worker can run a member's work yet; set "
                 "worker.user on a node that runs as root "
                 "(docs/operating/members.md)");
  return exit_code::success;
}

result<action> prepare_invite(const arguments& args) {
  COPPICE_TRY(expect_words(args, 2, 2, "the role or the name"));
  auto& what = args.words[0];
  proto::Identity holder;
  holder.set_name(args.words[1]);
  if (what == "manager" || what == "worker") {
    holder.set_kind(parse_holder_kind(what));
  } else if (auto role = parse_role(what)) {
    holder.set_kind(proto::Identity::CLIENT);
    holder.set_role(role.value());
  } else {
    return usage_error(
      what == "fleet"
        ? "for a fleet, use 'coppice tls invite fleet NAME'"
        : quote(what)
            + " is not manager, worker, admin, operator, member or viewer");
  }
  return invite_action(args, holder, print_join_line);
}

} // namespace

result<action> prepare_tls_invite(const arguments& args) {
  proto::Identity holder;
  holder.set_kind(parse_holder_kind(args.words[1]));
  holder.set_name(args.words[2]);
  if (args.words.size() > 3) {
    auto role = parse_role(args.words[3]);
    if (!role)
      return usage_error(role.error().message);
    holder.set_role(role.value());
  } else if (holder.kind() == proto::Identity::CLIENT) {
    holder.set_role(proto::VIEWER);
  }
  return invite_action(args, holder, print_word);
}

const command invite_command_info{
  .name = "invite",
  .brief = "print the line that adds a machine or a person",
  .synopsis = "[options] manager|worker|admin|operator|member|viewer NAME",
  .text
  = "Run the printed line on the other machine, within an hour. A manager\n"
    "keeps the cluster's state, and also runs tasks; a worker only runs "
    "tasks.\n"
    "\n"
    "The other roles are for people. An admin can do everything. An operator\n"
    "can run and change any work, a member only their own, and a viewer none.\n"
    "\n"
    "Example: coppice invite manager b\n"
    "         coppice invite member ann --product vision\n",
  .declare = [](auto& x) { declare_person(x, ""); },
  .prepare = prepare_invite,
};

} // namespace coppice
