// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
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
};

void declare_trace(po::options_description& x) {
  x.add_options()("for", text_value("TIME"),
                  "how long to trace, at most 60s (default 5s)")(
    "messages", text_value("N"),
    "number of messages to trace, at most 10000 (default 100)")(
    "json", "print one JSON object per line");
}

/// Renders a message; an arrow marks those that the part sent.
std::string render_message(const proto::TracedMessage& x) {
  auto who = x.sent()           ? "-> " + x.to()
             : x.from().empty() ? "(elsewhere)"
                                : x.from();
  auto took = fmt::format("{:.1f}ms", static_cast<double>(x.took_us()) / 1'000);
  auto time = render_time(x.at_ms());
  auto ms = fmt::format(".{:03}", x.at_ms() % 1'000);
  return time.substr(time.find(' ') + 1, 8) + ms + "  "
         + pad(printable(who), 22) + "  " + pad(took, 8) + "  "
         + printable(x.text());
}

exit_code trace(context& ctx, const trace_order& x) {
  proto::Request request;
  auto& wanted = *request.mutable_part();
  wanted.set_node(x.part.node);
  wanted.mutable_path()->Add(x.part.parts.begin(), x.part.parts.end());
  auto end = clock::now() + x.time;
  int64_t seen = 0;
  auto has_heading = x.json;
  uint64_t after = 0;
  while (seen < x.messages) {
    wanted.mutable_trace()->set_after(after);
    proto::Reply reply;
    auto code = exit_code::success;
    if (!ctx.ask(request, reply, code))
      return code;
    if (!std::exchange(has_heading, true))
      ctx.out << pad("TIME", 12) << "  " << pad("FROM", 22) << "  "
              << pad("TOOK", 8) << "  MESSAGE\n";
    for (auto& message : reply.part().messages()) {
      after = message.number();
      if (seen++ < x.messages)
        ctx.out << (x.json ? to_json(message) : render_message(message))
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
  if (auto okay = expect_words(args, 1, 1, "a PART, as NODE/directory"); !okay)
    return okay.error();
  trace_order x;
  x.part = resolve(args.words.front());
  if (x.part.parts.empty())
    return usage_error(quote(args.words.front()) + " is a node, not a part");
  auto time = args.duration("for", std::chrono::milliseconds{100},
                            std::chrono::seconds{60});
  if (!time)
    return time.error();
  x.time = time.value().value_or(x.time);
  auto n = args.number("messages", default_messages, 1, most_messages);
  if (!n)
    return n.error();
  x.messages = n.value();
  x.json = args.has("json");
  return action{[x](context& ctx) { return trace(ctx, x); }};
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
    "\n"
    "Example: coppice trace worker-1/directory --for 10s\n",
  .declare = declare_trace,
  .prepare = prepare_trace,
};

} // namespace coppice
