// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "runtime/status/survey.hpp"

#include <algorithm>
#include <thread>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_status(po::options_description& x) {
  x.add_options()("json", "print one JSON object")(
    "check", "exit with 1 if there is a problem, or if something is not known "
             "yet; informational notes do not count");
}

/// This is what users type first in an outage, so it must not wait for long.
client_options hasty(client_options x) {
  x.persistence = x.patience;
  return x;
}

/// How long to wait for the reports that a new leader does not have yet.
constexpr auto report_timeout = std::chrono::seconds{4};

result<survey> run_survey(client& asker) {
  survey out{now_ms()};
  for (auto open = out.questions(); !open.empty(); open = out.questions())
    for (auto& question : open) {
      auto reply = COPPICE_TRY(asker.ask(question));
      out.take(question, reply);
    }
  return out;
}

exit_code show_status(context& ctx, bool json, bool checks) {
  client asker{hasty(ctx.connection())};
  auto deadline
    = std::chrono::steady_clock::now()
      + std::min<client_options::ms>(report_timeout, ctx.connection().patience);
  proto::Status status;
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds{200})) {
    auto all = run_survey(asker);
    if (!all)
      return ctx.complain_of_silence(all.error());
    // The peer is not a manager.
    if (auto& x = all.value();
        x.look().shards.shards().empty() && !x.refusals().empty()) {
      ctx.complain(x.refusals().front());
      return exit_code::refused;
    }
    status = all.value().status();
    if (std::ranges::none_of(status.concerns(), &proto::Concern::is_unknown)
        || std::chrono::steady_clock::now() >= deadline)
      break;
  }
  if (json)
    ctx.out << to_json(status) << "\n";
  else
    ctx.out << render_status(status, now_ms(), ctx.out_screen().columns);
  return checks && std::ranges::any_of(status.concerns(), is_problem)
           ? exit_code::work_failed
           : exit_code::success;
}

result<action> prepare_status(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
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
