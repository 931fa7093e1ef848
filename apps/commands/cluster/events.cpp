// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"

#include <thread>

namespace po = boost::program_options;

namespace coppice {

namespace {

/// Interval between checks for new events.
constexpr auto events_pause = std::chrono::milliseconds{500};

constexpr int64_t most_events = 1'000;

struct events_order {
  uint32_t last = 0;
  bool follows = false;
  bool json = false;
};

void declare_events(po::options_description& x) {
  x.add_options()("last", po::value<std::string>()->value_name("N"),
                  "number of events to show, at most 1000 (default 20)")(
    "follow", "keep printing new events")("json",
                                          "print one JSON object per line");
}

exit_code show(context& ctx, const events_order& x) {
  uint64_t after = 0;
  for (auto limit = x.last;; limit = static_cast<uint32_t>(most_events)) {
    proto::Request request;
    request.mutable_events()->set_after(after);
    request.mutable_events()->set_limit(limit);
    auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
    for (auto& event : reply.events().events()) {
      ctx.out << (x.json ? to_json(event) : render_event(event)) << "\n";
      after = event.number();
    }
    ctx.out.flush();
    if (!x.follows)
      return exit_code::success;
    std::this_thread::sleep_for(events_pause);
  }
}

result<action> prepare_events(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  auto last = COPPICE_TRY(args.number("last", 20, 1, most_events));
  events_order x{static_cast<uint32_t>(last), args.has("follow"),
                 args.has("json")};
  return action{[x](context& ctx) { return show(ctx, x); }};
}

} // namespace

const command events_command_info{
  .name = "events",
  .brief = "show what happened in the cluster, and who did it",
  .synopsis = "[options]",
  .text
  = "Shows when nodes registered, left or went down (and why), the outcome of\n"
    "regenerations (planned restarts), and what users did, except submitting\n"
    "tasks. The newest event is printed last. The cluster keeps the last\n"
    "10,000 actions on tasks and runs, and the last 10,000 other events.\n"
    "\n"
    "Example: coppice events --last 100\n"
    "         coppice events --follow --json\n",
  .declare = declare_events,
  .prepare = prepare_events,
};

} // namespace coppice
