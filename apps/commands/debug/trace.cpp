// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/cli/part_path.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>
#include <utility>

namespace po = boost::program_options;

namespace coppice {

namespace {

using clock = std::chrono::steady_clock;

constexpr auto trace_pause = std::chrono::milliseconds{200};

constexpr auto default_time = std::chrono::seconds{5};

constexpr int64_t default_messages = 100;

constexpr int64_t most_messages = 10'000;

struct trace_order {
  part_path part;
  std::chrono::milliseconds time{default_time};
  int64_t messages = default_messages;
  bool json = false;
  bool ticks = false;
};

void declare_trace(po::options_description& x) {
  x.add_options()("for", text_value("TIME"),
                  "how long to trace, at most 60s (default 5s)")(
    "messages", text_value("N"),
    "number of messages to trace, at most 10000 (default 100)")(
    "task", text_value("ID"), "show only messages about this task")(
    "ticks", "also show the timers of the part")(
    "json", "print one JSON object per line");
}

/// Renders a message; an arrow marks those that the part sent.
/// @param names_receiver Whether all parts of the node are traced.
std::string render_message(const proto::TracedMessage& x, bool names_receiver) {
  auto who = x.sent()           ? "-> " + x.to()
             : x.from().empty() ? "(unnamed)"
                                : x.from();
  auto took = fmt::format("{:.1f}ms", static_cast<double>(x.took_us()) / 1'000);
  auto time = render_time(x.at_ms());
  auto ms = fmt::format(".{:03}", x.at_ms() % 1'000);
  return time.substr(time.find(' ') + 1, 8) + ms + "  "
         + pad(printable(who), 22) + "  " + pad(took, 8) + "  "
         + printable(x.text() + (names_receiver ? " -> " + x.to() : ""));
}

exit_code trace(context& ctx, const trace_order& x, const std::string& task) {
  proto::Request request;
  auto& wanted = *request.mutable_part();
  wanted.set_node(x.part.node);
  wanted.mutable_path()->Add(x.part.parts.begin(), x.part.parts.end());
  wanted.mutable_trace()->set_task(task);
  wanted.mutable_trace()->set_without_ticks(!x.ticks);
  auto end = clock::now() + x.time;
  int64_t seen = 0;
  auto has_heading = x.json;
  uint64_t after = 0;
  while (seen < x.messages) {
    wanted.mutable_trace()->set_after(after);
    auto reply = COPPICE_TRY(ctx.ask(request));
    if (!std::exchange(has_heading, true))
      ctx.out << pad("TIME", 12) << "  " << pad("FROM", 22) << "  "
              << pad("TOOK", 8) << "  MESSAGE\n";
    for (auto& message : reply.part().messages()) {
      after = message.number();
      if (seen++ < x.messages)
        ctx.out << (x.json ? to_json(message)
                           : render_message(message, x.part.parts.empty()))
                << "\n";
    }
    ctx.out.flush();
    if (clock::now() >= end || !ctx.out)
      break;
    std::this_thread::sleep_for(trace_pause);
  }
  if (!x.json)
    ctx.out << std::min(seen, x.messages)
            << " messages; the trace has ended.\n";
  return exit_code::success;
}

result<action> prepare_trace(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1, "a PART, as NODE/directory"));
  trace_order x;
  x.part = resolve(args.words.front());
  auto task = args.text("task");
  if (x.part.parts.empty() && task.empty())
    return usage_error(quote(args.words.front()) + " is a node, not a part");
  auto time = COPPICE_TRY(args.duration("for", std::chrono::milliseconds{100},
                                        std::chrono::seconds{60}));
  x.time = time.value_or(x.time);
  x.messages
    = COPPICE_TRY(args.number("messages", default_messages, 1, most_messages));
  x.json = args.has("json");
  x.ticks = args.has("ticks");
  return with_tasks({task}, [x](context& ctx, const auto& ids) {
    return trace(ctx, x, ids.front());
  });
}

} // namespace

const command trace_command_info{
  .name = "trace",
  .brief = "show the messages of a part",
  .synopsis = "[options] PART",
  .text
  = "Shows the messages that a part (actor) receives, their senders, and how\n"
    "long each took to handle. An arrow marks messages that the part sends to\n"
    "other parts of its node. Only types and sizes are shown, never contents.\n"
    "With --task, PART may be a whole node.\n"
    "\n"
    "Example: coppice trace worker-1/directory --for 10s\n"
    "         coppice trace --task 1.1.42 manager-1\n",
  .declare = declare_trace,
  .prepare = prepare_trace,
};

} // namespace coppice
