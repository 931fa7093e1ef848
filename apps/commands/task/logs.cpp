// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/commands/task/output_printer.hpp"
#include "apps/render/text.hpp"
#include "runtime/output/output_reader.hpp"
#include "runtime/text/utf8.hpp"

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

result<action> prepare_logs(const arguments& args) {
  if (auto okay = expect_words(args, 1, 1, "a task id"); !okay)
    return okay.error();
  output_order order{.name = args.words[0], .node = args.text("node")};
  if (auto okay = expect_task_id(order.name); !okay)
    return okay.error();
  if (auto okay = check_output_name(order.name); !okay && args.has("node"))
    return okay.error();
  if (args.has("node") && (order.node.empty() || !is_valid_utf8(order.node)))
    return usage_error("--node: " + quote(order.node)
                       + " is not the name of a node");
  auto attempt = args.number("attempt", 0, 1, 1'000'000'000);
  if (!attempt)
    return attempt.error();
  order.attempt = static_cast<uint32_t>(attempt.value());
  auto tail = args.number("tail", 0, 0, 1'000'000'000);
  if (!tail)
    return tail.error();
  if (args.has("tail"))
    order.tail = static_cast<uint64_t>(tail.value());
  if (args.has("follow"))
    order.follow = follow_mode::task;
  return action{[order](context& ctx) {
    auto named = order;
    auto code = order.node.empty() ? resolve_task_name(ctx, named.name)
                                   : exit_code::success;
    return code == exit_code::success
             ? print_output(ctx, named, output_notes::all)
             : code;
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
