// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/local_inputs.hpp"
#include "apps/commands/cluster/service_verbs.hpp"
#include "apps/commands/task/output_printer.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "config/definitions/user_input.hpp"
#include "config/node/service_sections.hpp"
#include "runtime/service/instance_name.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"

#include <algorithm>
#include <array>

namespace po = boost::program_options;

namespace coppice {

namespace {

constexpr std::array<std::string_view, 11> service_verbs{
  "apply",   "list",     "show", "logs",   "stop", "start",
  "restart", "rollback", "move", "remove", "kill"};

void declare_service(po::options_description& x) {
  auto add = x.add_options();
  add("json", "list, show: print one JSON object per line");
  add("check", "apply: only check the file; needs no cluster");
  add("wait", "verbs that change a service: show progress until the change is "
              "done; exit with 1 if it fails");
  add("afresh", "move: also move instances that have files in $COPPICE_DATA; "
                "they start without these");
  add("follow,f", "logs: keep printing new output");
  add("tail", text_value("N"), "logs: only the last N lines of each instance");
  add("node", text_value("NAME"), "logs: only the output stored on this node");
}

// -- reading ------------------------------------------------------------------

/// Returns the latest memory measurements; empty if the leader has none yet.
proto::HistoryReply fetch_memory_history(context& ctx, const std::string& of) {
  proto::Request request;
  request.mutable_history()->set_of(of);
  request.mutable_history()->set_vital("memory");
  request.mutable_history()->set_points(1);
  auto reply = ctx.cluster().ask(std::move(request));
  return reply ? reply.value().history() : proto::HistoryReply{};
}

exit_code list(context& ctx, bool json) {
  proto::Request request;
  request.mutable_services();
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  auto& rows = reply.services().services();
  if (json)
    for (auto& x : rows)
      ctx.out << to_json(x) << "\n";
  else
    ctx.out << render_services({rows.begin(), rows.end()}, now_ms(),
                               fetch_memory_history(ctx, ""));
  return exit_code::success;
}

exit_code show(context& ctx, bool json, const std::string& name) {
  auto row = COPPICE_TRY(fetch_service(ctx, name));
  if (json)
    ctx.out << to_json(row) << "\n";
  else
    ctx.out << render_service(row, now_ms(),
                              fetch_memory_history(ctx, "service:" + name));
  return exit_code::success;
}

// -- arguments ----------------------------------------------------------------

result<action> prepare_apply(const std::string& file, bool waits,
                             bool only_checks) {
  constexpr size_t max_file_bytes = size_t{64} << 20;
  auto text = COPPICE_TRY(read_user_input(file, max_file_bytes));
  std::vector<std::string> warnings;
  auto services = COPPICE_TRY(parse_service_file(text, file, warnings));
  auto base = std::filesystem::path{file}.parent_path();
  if (base.empty() || !std::filesystem::is_regular_file(file))
    base = ".";
  auto inputs = std::make_shared<local_inputs>();
  for (auto& x : services)
    if (auto found = inputs->scan(task_options_of(x), base, warnings); !found)
      return usage_error(file + ": service." + x.name() + ": "
                         + found.error().message);
  return action{[xs = std::move(services), warnings, waits, only_checks, base,
                 inputs](context& ctx) mutable {
    for (auto& x : warnings)
      ctx.complain(x);
    if (only_checks) {
      for (auto& x : xs)
        ctx.out << x.name() << " is valid\n";
      return exit_code::success;
    }
    for (auto& x : xs) {
      auto task = task_options_of(x);
      if (auto code = inputs->store(ctx, task, base, "");
          code != exit_code::success)
        return code;
      set_task_options(task, x);
    }
    return apply_services(ctx, xs, waits);
  }};
}

result<action> prepare_service_logs(const arguments& args) {
  service_log_order x{{}, args.has("follow")};
  auto target = parse_instance_name(args.words[1]);
  if (!target)
    return usage_error(target.error().message);
  auto [service, instance] = target.value();
  x.what.set_service(std::string{service});
  x.what.set_node(args.text("node"));
  if (instance)
    x.what.set_instance(*instance);
  auto tail = COPPICE_TRY(args.number("tail", 0, 0, 1'000'000'000));
  if (args.has("tail"))
    x.what.set_tail(static_cast<uint32_t>(tail));
  return action{[x](context& ctx) { return print_output(ctx, x); }};
}

result<> check_service_options(const arguments& args, const std::string& verb) {
  auto shows = verb == "list" || verb == "show";
  if (args.has("json") && !shows)
    return usage_error("--json only works with list and show");
  if (args.has("wait") && (shows || verb == "logs"))
    return usage_error("--wait does not work with " + verb);
  if (args.has("check") && (verb != "apply" || args.has("wait")))
    return usage_error("--check only works with apply, and without --wait");
  if (args.has("afresh") && verb != "move")
    return usage_error("--afresh only works with move");
  for (std::string option : {"follow", "tail", "node"})
    if (args.has(option) && verb != "logs")
      return usage_error("--" + option + " only works with logs");
  return ok();
}

result<action> prepare_service(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 2, "action"));
  auto& verb = args.words[0];
  if (std::ranges::count(service_verbs, verb) == 0)
    return usage_error(quote(verb)
                       + " is not apply, list, show, logs, stop, start, "
                         "restart, rollback, move, kill or remove");
  COPPICE_TRY(check_service_options(args, verb));
  auto json = args.has("json");
  auto waits = args.has("wait");
  if (verb == "list") {
    if (args.words.size() != 1)
      return usage_error("list takes no name; 'show NAME' shows one service");
    return action{[json](context& ctx) { return list(ctx, json); }};
  }
  if (args.words.size() != 2)
    return usage_error(verb == "apply" ? "the file is missing"
                                       : "the name of the service is missing");
  auto& what = args.words[1];
  if (verb == "show")
    return action{[json, what](context& ctx) { return show(ctx, json, what); }};
  if (verb == "apply")
    return prepare_apply(what, waits, args.has("check"));
  if (verb == "logs")
    return prepare_service_logs(args);
  return action{[verb, what, waits, afresh = args.has("afresh")](context& ctx) {
    return change_service(ctx, {verb, what, waits, afresh});
  }};
}

} // namespace

cli_result<proto::ServiceRow> fetch_service(context& ctx,
                                            const std::string& name) {
  proto::Request request;
  request.mutable_services();
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  for (auto& x : reply.services().services())
    if (x.spec().name() == name)
      return x;
  ctx.complain("there is no service " + quote(name)
               + "; 'coppice service list' lists them");
  return exit_code::refused;
}

const command service_command_info{
  .name = "service",
  .brief = "run services in the cluster",
  .synopsis = "[options] apply FILE | list | logs NAME[/N] | VERB NAME",
  .text
  = "'apply' creates or updates the services that FILE defines in\n"
    "[service.NAME] sections. An update replaces one instance at a time, and\n"
    "rolls back to the last working settings if an instance fails.\n"
    "'logs' prints the output of all instances, or of one. The other verbs:\n"
    "\n"
    "  show      prints the service's instances and settings\n"
    "  restart   deploys the same settings again\n"
    "  rollback  deploys the settings from before the last change\n"
    "  stop      stops all instances, and keeps their state\n"
    "  start     starts a stopped service again\n"
    "  move      moves all instances, or NAME/N, to other nodes without loss\n"
    "  kill      kills the instances that are stopping, or only NAME/N\n"
    "  remove    stops the service, and erases its state\n"
    "\n"
    "Example: coppice service apply --wait web.conf\n",
  .declare = declare_service,
  .prepare = prepare_service,
};

} // namespace coppice
