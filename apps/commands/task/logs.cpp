// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/commands/task/output_printer.hpp"
#include "apps/render/text.hpp"
#include "runtime/output/last_run_finder.hpp"
#include "runtime/output/output_reader.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <cstdint>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_logs(po::options_description& x) {
  auto add = x.add_options();
  add("follow,f", "keep printing new output until the task has ended");
  add("tail", text_value("N"), "begin with the last N lines");
  add("attempt", text_value("N"), "attempt to print (default: the latest)");
  add("node", text_value("NAME"),
      "for a trigger that each node runs itself: show the run on this node");
}

/// Returns whether *text* is NAME or NAME/N of a service, and names no task.
bool names_only_service(context& ctx, const std::string& text) {
  if (begins_with_id(text))
    return false;
  proto::Request request;
  request.mutable_services();
  auto reply = ctx.cluster().ask(std::move(request));
  auto is_named = [name = text.substr(0, text.find('/'))](auto& x) {
    return x.spec().name() == name;
  };
  auto instance = text.substr(std::min(text.find('/'), text.size()));
  return reply && instance.find_first_not_of("/0123456789") == instance.npos
         && std::ranges::any_of(reply.value().services().services(), is_named)
         && !is_task_name(ctx, text);
}

result<action> prepare_logs(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1, "a task id"));
  output_order order{.name = args.words[0], .node = args.text("node")};
  COPPICE_TRY(expect_task_id(order.name));
  if (auto okay = check_output_name(order.name); !okay && args.has("node"))
    return okay.error();
  if (args.has("node") && (order.node.empty() || !is_valid_utf8(order.node)))
    return usage_error("--node: " + quote(order.node)
                       + " is not the name of a node");
  auto attempt = COPPICE_TRY(args.number("attempt", 0, 1, 1'000'000'000));
  order.attempt = static_cast<uint32_t>(attempt);
  auto tail = COPPICE_TRY(args.number("tail", 0, 0, 1'000'000'000));
  if (args.has("tail"))
    order.tail = static_cast<uint64_t>(tail);
  if (args.has("follow"))
    order.follow = follow_mode::task;
  return action{[order](context& ctx) {
    auto named = order;
    auto code
      = order.node.empty()
          ? resolve_task_name(ctx, named.name, order.follow != follow_mode::no)
          : exit_code::success;
    if (code == exit_code::success)
      code = print_output(ctx, named, output_notes::all);
    if (code != exit_code::success && code != exit_code::no_cluster
        && names_only_service(ctx, order.name))
      ctx.complain("for the output of the service: coppice service logs "
                   + order.name);
    return code;
  }};
}

} // namespace

const command logs_command_info{
  .name = "logs",
  .brief = "print the output of a task",
  .synopsis = "[options] ID | PRODUCT/TRIGGER",
  .text
  = "Prints the standard output and error of the latest attempt, unchanged.\n"
    "With -f, it keeps printing new output, including that of later attempts.\n"
    "For a distributed job or a run, it prints all pieces or jobs in order.\n"
    "The name of a trigger or flow selects its last run.\n"
    "\n"
    "Example: coppice logs -f --tail 20 1.1.42\n"
    "         coppice logs 1.1.5000/price/5\n"
    "         coppice logs ops/rotate --node w2\n",
  .declare = declare_logs,
  .prepare = prepare_logs,
};

} // namespace coppice
