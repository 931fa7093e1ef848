// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_group(po::options_description& x) {
  x.add_options()(
    "group", text_value("GROUP"),
    "replication group to use; 'coppice shards' lists them (default: cluster)");
}

// -- managers -----------------------------------------------------------------

void declare_list(po::options_description& x) {
  x.add_options()("json", "print one JSON object per line")("stale",
                                                            stale_help);
  declare_group(x);
}

exit_code show(context& ctx, bool json, const proto::Request& request) {
  auto reply = COPPICE_TRY(ctx.ask(request));
  if (json) {
    for (auto& x : reply.managers().managers())
      ctx.out << to_json(x) << "\n";
  } else {
    ctx.out << render_managers(reply.managers());
  }
  if (!reply.managers().lost_data().empty())
    ctx.complain(reply.managers().lost_data());
  return exit_code::success;
}

result<action> prepare_list(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  proto::Request what;
  what.set_stale(args.has("stale"));
  what.mutable_managers()->set_of_group(args.text("group"));
  return action{[json = args.has("json"), what](context& ctx) {
    return show(ctx, json, what);
  }};
}

// -- manager ------------------------------------------------------------------

/// A change, and the message to print once it is accepted.
struct manager_change {
  proto::ManagerRequest request;
  std::string done;
};

result<manager_change> parse_add(const std::string& word) {
  auto at = word.find('=');
  if (at == std::string::npos || at == 0 || at + 1 == word.size())
    return usage_error(quote(word) + " is not NAME=HOST:PORT");
  manager_change x;
  x.request.mutable_add()->set_name(word.substr(0, at));
  x.request.mutable_add()->set_address(word.substr(at + 1));
  x.done = word.substr(0, at) + " will become a manager";
  return x;
}

result<manager_change> parse_change(const std::vector<std::string>& words) {
  auto& verb = words[0];
  manager_change x;
  if (verb == "add")
    return parse_add(words[1]);
  if (verb == "remove") {
    x.request.set_remove(words[1]);
    x.done = words[1] + " will be removed as a manager";
  } else if (verb == "transfer") {
    x.request.set_transfer(words[1]);
    x.done = words[1] + " will become the leader";
  } else {
    return usage_error(quote(verb) + " is not add, remove or transfer");
  }
  return x;
}

exit_code carry_out(context& ctx, const manager_change& x) {
  proto::Request request;
  *request.mutable_manager() = x.request;
  COPPICE_TRY(ctx.ask(std::move(request)));
  ctx.out << printable(x.done) << "; 'coppice managers' shows the progress\n";
  return exit_code::success;
}

result<action> prepare_change(const arguments& args) {
  COPPICE_TRY(expect_words(args, 2, 2, "action and manager"));
  auto x = parse_change(args.words);
  if (!x)
    return x.error();
  if (args.has("group") && args.words[0] != "transfer")
    return usage_error(
      "--group only works with transfer: all groups have the same managers");
  x.value().request.set_of_group(args.text("group"));
  return action{
    [x = std::move(x.value())](context& ctx) { return carry_out(ctx, x); }};
}

} // namespace

const command managers_command_info{
  .name = "managers",
  .brief = "list the managers and their leader",
  .synopsis = "[options]",
  .text
  = "LAG is the number of log entries by which a manager is behind the\n"
    "leader. A learner is a manager that receives the log but does not vote\n"
    "until it has caught up. The last line has the format of the group's "
    "data,\n"
    "which an upgrade raises.\n"
    "\n"
    "Example: coppice managers --connect a:7401,b:7401,c:7401\n",
  .declare = declare_list,
  .prepare = prepare_list,
};

const command manager_command_info{
  .name = "manager",
  .brief = "add or remove a manager, or transfer leadership",
  .synopsis = "[options] add NAME=HOST:PORT | remove NAME | transfer NAME",
  .text
  = "'coppice join' adds a manager by itself; 'add' is for hand-written "
    "files.\n"
    "The cluster stays available during the change. The cluster.managers\n"
    "setting of a new manager must list that manager and at least one other.\n"
    "The new manager copies the state, and then starts voting. A manager that\n"
    "lost its data rejoins automatically. After 'remove' has finished, stop\n"
    "the removed manager; it can rejoin only through 'add'.\n"
    "\n"
    "Example: coppice manager add d=10.0.0.4:7401\n",
  .declare = declare_group,
  .prepare = prepare_change,
};

} // namespace coppice
