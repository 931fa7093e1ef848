// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/task_pages.hpp"
#include "apps/commands/cluster/invite.hpp"
#include "apps/commands/cluster/login.hpp"
#include "apps/commands/cluster/person_options.hpp"
#include "apps/commands/cluster/tls_enrolment.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "config/node/values.hpp"
#include "runtime/access/identity.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/spec/spec_check.hpp"
#include "tls/invitation.hpp"

#include <algorithm>
#include <array>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_tls(po::options_description& x) {
  x.add_options()("config", text_value("FILE"),
                  "create, join: the config file of this node (default: "
                  "/etc/coppice/node.conf)")(
    "node", text_value("NAME"), "create: the node.id, instead of --config")(
    "dir", text_value("FOLDER"), "create: the tls.dir, instead of --config")(
    "for", text_value("DURATION"),
    "invite: how long workers can join a fleet (default: 30d)")(
    "force",
    "finish: proceed even if some credentials are still signed by the old CA")(
    "json", "list: print one JSON object per line");
  declare_person(x, "invite");
}

/// Returns an action that sends *request*, and lets *print* show the reply.
template <class F>
action request_action(proto::Request request, F print) {
  return [request, print](context& ctx) {
    auto reply = COPPICE_TRY(ctx.ask(request));
    return print(ctx, reply);
  };
}

// -- enrolment ----------------------------------------------------------------

result<action> prepare_tls_create(const arguments& args) {
  if (!args.has("node") && !args.has("dir"))
    return action{[config = args.text("config")](context& ctx) {
      return create_credential(ctx, std::filesystem::path{config});
    }};
  if (args.text("dir").empty() || !args.has("node") || args.has("config"))
    return usage_error("give either --config, or both --node and --dir");
  if (auto okay = check_holder_name(args.text("node")); !okay)
    return usage_error("--node: " + okay.error().message);
  node_config node;
  node.node.id = args.text("node");
  node.node.roles.manager = true;
  node.tls.dir = args.text("dir");
  return action{[node](context& ctx) { return create_credential(ctx, node); }};
}

result<action> prepare_join(const arguments& args) {
  auto manager = COPPICE_TRY(parse_host_port(args.words[1]));
  auto invitation = COPPICE_TRY(read_single_invitation(args.words[2]));
  return action{
    [at = manager, x = invitation, config = args.text("config")](context& ctx) {
      auto code = join_cluster(ctx, at, x, config);
      return code != exit_code::success || is_node(x.holder())
               ? code
               : begin_profile(ctx, at, x.product());
    }};
}

// -- lists --------------------------------------------------------------------

std::string render_credentials(const proto::CredentialsReply& xs) {
  std::vector<std::vector<std::string>> rows;
  for (auto& x : xs.credentials()) {
    auto& holder = x.holder();
    auto is_outdated = holder.kind() == proto::Identity::FLEET
                       && std::ranges::any_of(xs.credentials(), [&](auto& y) {
                            return y.generation() > x.generation();
                          });
    auto state = is_outdated                  ? "file outdated"
                 : x.is_revoked()             ? "revoked"
                 : x.expires_ms() <= now_ms() ? "expired"
                                              : "valid";
    if (x.generation() == 0)
      rows.push_back({holder.name(), "", "", state, "", ""});
    else
      rows.push_back({holder.name(), std::string{kind_name(holder.kind())},
                      std::string{holder.kind() == proto::Identity::CLIENT
                                    ? role_name(holder.role())
                                    : ""},
                      state, render_time(x.expires_ms()),
                      std::to_string(x.generation())});
  }
  auto out
    = render_table({"NAME", "KIND", "ROLE", "STATE", "EXPIRES", "CA"}, rows);
  for (auto& x : xs.concerns())
    out += printable(x.text()) + '\n';
  return out;
}

result<action> prepare_tls_list(const arguments& args) {
  proto::Request request;
  request.mutable_credentials();
  return request_action(request,
                        [json = args.has("json")](context& ctx, auto& reply) {
                          if (!json)
                            ctx.out << render_credentials(reply.credentials());
                          else
                            for (auto& x : reply.credentials().credentials())
                              ctx.out << to_json(x) << "\n";
                          return exit_code::success;
                        });
}

result<action> prepare_ca(const arguments&) {
  proto::Request request;
  request.mutable_credentials()->set_only_concerns(true);
  return request_action(request, [](context& ctx, const proto::Reply& reply) {
    auto& text = reply.credentials().authorities();
    if (text.empty())
      ctx.complain("the leading manager runs without TLS");
    ctx.out << text;
    return text.empty() ? exit_code::refused : exit_code::success;
  });
}

// -- changes ------------------------------------------------------------------

/// Says what a revoked person still has queued. A failure is only a warning,
/// because the revocation has succeeded.
void warn_of_remaining_tasks(context& ctx, const std::string& owner) {
  auto request = unfinished_tasks();
  auto& list = *request.mutable_list();
  list.set_owner(owner);
  list.set_limit(max_page_tasks);
  size_t count = 0;
  size_t waiting = 0;
  do {
    auto reply = ctx.cluster().ask(request);
    if (!reply || reply.value().has_error())
      return ctx.complain("warning: cannot list the unfinished tasks of "
                          + owner + "; try 'coppice tasks --owner " + owner
                          + "'");
    for (auto& x : reply.value().list().tasks()) {
      ++count;
      waiting += x.state() == proto::WAITING ? 1 : 0;
    }
    list.set_after(reply.value().list().next());
  } while (!list.after().empty() && count < max_page_tasks);
  if (count > 0)
    ctx.complain(
      "warning: " + owner + " still has "
      + (list.after().empty() ? "" : "at least ") + std::to_string(waiting)
      + " waiting and " + std::to_string(count - waiting)
      + " running tasks; 'coppice cancel --owner " + owner + "' cancels them");
}

result<action> prepare_trust_change(const arguments& args) {
  proto::Request request;
  auto& x = *request.mutable_trust();
  std::string done;
  if (args.words[0] == "revoke") {
    COPPICE_TRY(check_holder_name(args.words[1]));
    x.set_revoke(args.words[1]);
    done = x.revoke()
           + " is revoked; this takes effect on all nodes in a few seconds";
  } else if (args.words[0] == "replace") {
    x.set_replace(true);
    done = "the cluster has a new CA; once 'coppice tls list' shows it for all "
           "credentials, run 'coppice tls finish'";
  } else {
    x.set_finish(true);
    x.set_force(args.has("force"));
    done = "the former CA is no longer trusted; replace your copies of tls.dir "
           "and of 'coppice tls ca'";
  }
  return request_action(request, [done, revoked = x.revoke()](
                                   context& ctx, const proto::Reply& reply) {
    ctx.out << done << std::endl;
    if (!reply.trust().warning().empty())
      ctx.complain("warning: " + reply.trust().warning());
    if (!revoked.empty())
      warn_of_remaining_tasks(ctx, revoked);
    return exit_code::success;
  });
}

// -- tls ----------------------------------------------------------------------

struct tls_verb {
  std::string_view name;
  /// Description of the arguments, for error messages.
  const char* what;
  size_t min_args;
  size_t max_args;
  /// The option that this subcommand accepts; empty if none.
  std::string_view option;
  result<action> (*prepare)(const arguments&);
};

constexpr std::array<tls_verb, 8> tls_verbs{{
  {"create", "", 0, 0, "config", prepare_tls_create},
  {"invite", "manager, worker, fleet or client, and its name", 2, 3, "product",
   prepare_tls_invite},
  {"join", "a manager's HOST:PORT and the invitation", 2, 2, "config",
   prepare_join},
  {"list", "", 0, 0, "json", prepare_tls_list},
  {"ca", "", 0, 0, "", prepare_ca},
  {"revoke", "the name", 1, 1, "", prepare_trust_change},
  {"replace", "", 0, 0, "", prepare_trust_change},
  {"finish", "", 0, 0, "force", prepare_trust_change},
}};

result<action> prepare_tls(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 4, "the action"));
  auto& name = args.words[0];
  auto verb = std::ranges::find(tls_verbs, name, &tls_verb::name);
  if (verb == tls_verbs.end())
    return usage_error(quote(name)
                       + " is not create, invite, join, list, ca, revoke, "
                         "replace or finish");
  for (std::string option : {"config", "force", "json", "product"})
    if (args.has(option) && option != verb->option)
      return usage_error("--" + option + " does not work with " + name);
  for (std::string option : {"for", "user"})
    if (args.has(option) && name != "invite")
      return usage_error("--" + option + " does not work with " + name);
  for (std::string option : {"node", "dir"})
    if (args.has(option) && name != "create")
      return usage_error("--" + option + " does not work with " + name);
  if (args.has("connect") && verb->option == "config")
    return usage_error("--connect does not work with " + name);
  COPPICE_TRY(
    expect_words(args, verb->min_args + 1, verb->max_args + 1, verb->what));
  return verb->prepare(args);
}

} // namespace

const command tls_command_info{
  .name = "tls",
  .brief = "set up TLS, and control who may connect",
  .synopsis = "[options] ACTION [ARGUMENTS]",
  .text
  = "'coppice init', 'invite' and 'join' build on the first actions, which "
    "are\n"
    "for config files that you write yourself.\n"
    "\n"
    "Actions:\n"
    "  create                      on the first manager: make the cluster's "
    "CA\n"
    "  invite manager|worker NAME  print an invitation for a node\n"
    "  invite fleet NAME           print a file for 'coppice node --join'\n"
    "  invite client NAME [ROLE]   ROLE: viewer (default), member, operator or "
    "admin\n"
    "  join HOST:PORT WORD         on the invited machine: get the credential\n"
    "  list                        list the credentials that are in use\n"
    "  revoke NAME                 revoke the access of a node, fleet or "
    "client\n"
    "  ca                          print the CA's certificate, for HTTPS\n"
    "  replace, finish             begin and end the change to a new CA\n"
    "\n"
    "A client keeps its credential in $COPPICE_CREDENTIAL, or else in\n"
    "~/.config/coppice/credential.pem. Credentials are renewed while in use.\n"
    "\n"
    "Example: coppice tls create --config node.conf\n"
    "         coppice tls invite client ann operator --product ann\n"
    "         coppice tls revoke ann\n",
  .declare = declare_tls,
  .prepare = prepare_tls,
};

} // namespace coppice
