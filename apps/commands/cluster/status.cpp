// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "runtime/status/survey.hpp"

#include <algorithm>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_status(po::options_description& x) {
  x.add_options()("json", "print one JSON object")(
    "check",
    "exit with 1 if there is a problem; informational notes do not count");
}

/// This is what users type first in an outage, so it must not wait for long.
client_options hasty(client_options x) {
  x.persistence = x.patience;
  return x;
}

exit_code show_status(context& ctx, bool json, bool checks) {
  client asker{hasty(ctx.connection())};
  survey all{now_ms()};
  for (auto open = all.questions(); !open.empty(); open = all.questions()) {
    for (auto& question : open) {
      auto reply = asker.ask(question);
      if (!reply)
        return ctx.complain_of_silence(reply.error());
      all.take(question, reply.value());
    }
    // The peer is not a manager.
    if (all.look().shards.shards().empty() && !all.refusals().empty()) {
      ctx.complain(all.refusals().front());
      return exit_code::refused;
    }
  }
  auto status = all.status();
  if (json)
    ctx.out << to_json(status) << "\n";
  else
    ctx.out << render_status(status, now_ms(), ctx.out_screen().columns);
  auto is_problem
    = [](auto& x) { return x.weight() != proto::Concern::NOTICE; };
  return checks && std::ranges::any_of(status.concerns(), is_problem)
           ? exit_code::work_failed
           : exit_code::success;
}

result<action> prepare_status(const arguments& args) {
  if (auto okay = expect_words(args, 0, 0, ""); !okay)
    return okay.error();
  return action{[json = args.has("json"), checks = args.has("check")](
                  context& ctx) { return show_status(ctx, json, checks); }};
}

} // namespace

const command status_command_info{
  .name = "status",
  .brief = "show problems, running work, and what is due next",
  .synopsis = "[options]",
  .text
  = "Lists problems and informational notes first, sorted by severity, each\n"
    "with a command that shows details. Then shows, per product and task\n"
    "kind, how many tasks are running, are waiting, and have ended in the\n"
    "last 24 hours. Finally lists the triggers that are due next.\n"
    "\n"
    "Example: coppice status\n"
    "         coppice status --check --json\n",
  .declare = declare_status,
  .prepare = prepare_status,
};

} // namespace coppice
