// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/duration.hpp"

#include <thread>

namespace po = boost::program_options;

namespace coppice {

namespace {

/// Interval between checks for attempts that still run.
constexpr auto drain_pause = std::chrono::milliseconds{500};

struct drain_order {
  std::string node;
  std::chrono::milliseconds deadline{0};
  bool waits = false;
};

void declare_drain(po::options_description& x) {
  x.add_options()(
    "deadline", po::value<std::string>()->value_name("TIME"),
    "stop what still runs after this time, e.g. 10m (default: never)")(
    "wait", "wait until nothing runs on the node any more");
}

/// Returns the cluster's entry for the node, or `nullopt` if there is none.
std::optional<proto::Node> look(context& ctx, const std::string& node,
                                exit_code& code) {
  proto::Request request;
  request.mutable_nodes();
  proto::Reply reply;
  if (!ctx.ask(std::move(request), reply, code))
    return std::nullopt;
  for (auto& x : reply.nodes().nodes())
    if (x.name() == node)
      return x;
  code = exit_code::refused;
  ctx.complain("node " + quote(node) + " is no longer in the list");
  return std::nullopt;
}

exit_code await_empty(context& ctx, const std::string& node) {
  auto code = exit_code::success;
  for (;;) {
    auto x = look(ctx, node, code);
    if (!x)
      return code;
    if (x->leased() == 0) {
      ctx.out << "nothing runs on " << printable(node) << " any more\n";
      return code;
    }
    if (x->drained_ms() == 0) {
      ctx.complain("node " + quote(node) + " was released in the meantime");
      return exit_code::refused;
    }
    std::this_thread::sleep_for(drain_pause);
  }
}

exit_code drain(context& ctx, const drain_order& x) {
  proto::Request request;
  request.mutable_drain()->set_node(x.node);
  request.mutable_drain()->set_deadline_ms(x.deadline.count());
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  auto now = look(ctx, x.node, code);
  if (!now)
    return code;
  ctx.out << drain_note(*now, now_ms()) << "\n";
  ctx.out.flush();
  return x.waits ? await_empty(ctx, x.node) : code;
}

result<action> prepare_drain(const arguments& args) {
  if (auto okay = expect_words(args, 1, 1, "node"); !okay)
    return okay.error();
  auto deadline = args.duration("deadline", std::chrono::milliseconds{1},
                                max_stated_duration);
  if (!deadline)
    return deadline.error();
  drain_order x{args.words[0],
                deadline.value().value_or(std::chrono::milliseconds{0}),
                args.has("wait")};
  return action{[x](context& ctx) { return drain(ctx, x); }};
}

} // namespace

const command drain_command_info{
  .name = "drain",
  .brief = "move running tasks off a node, and give it no new ones",
  .synopsis = "[options] NODE",
  .text
  = "The node gets no more tasks, even after a restart. Running tasks are\n"
    "asked for a checkpoint, and resume from it on another node. A task that\n"
    "saves none runs to its end, or until the deadline if you set one.\n"
    "Draining a node again replaces the deadline. 'coppice release NODE' ends\n"
    "the drain.\n"
    "\n"
    "Example: coppice drain worker-3\n"
    "         coppice drain worker-3 --deadline 10m --wait\n",
  .declare = declare_drain,
  .prepare = prepare_drain,
};

} // namespace coppice
