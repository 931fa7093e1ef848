// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/complete_nodes.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/service/drain_progress.hpp"
#include "runtime/text/duration.hpp"

#include <set>
#include <thread>
#include <utility>

namespace po = boost::program_options;

namespace coppice {

namespace {

/// Interval between checks for attempts that still run.
constexpr auto drain_pause = std::chrono::milliseconds{500};

/// How long to wait for the next instance of a service to move.
constexpr auto move_patience = std::chrono::minutes{5};

struct drain_order {
  std::string node;
  std::chrono::milliseconds deadline{0};
  bool waits = false;
};

void declare_drain(po::options_description& x) {
  x.add_options()("deadline", po::value<std::string>()->value_name("TIME"),
                  "stop tasks that are still running after this time, e.g. 10m "
                  "(default: never)")(
    "wait", "wait until nothing runs on the node any more");
}

/// Returns the entry of *node*.
cli_result<const proto::Node*>
listed_node(context& ctx, const std::string& node, const proto::Reply& all) {
  for (auto& x : all.nodes().nodes())
    if (x.name() == node)
      return &x;
  ctx.complain("node " + quote(node) + " is no longer in the list");
  return exit_code::refused;
}

/// Prints what the drain waits for, once for each task in *reported*.
cli_result<> print_waits(context& ctx, const std::string& node,
                         std::set<std::string>& reported) {
  proto::Request request;
  request.mutable_list()->set_node(node);
  request.mutable_list()->set_newest_first(true);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  for (auto& x : reply.list().tasks()) {
    auto text
      = x.checkpoint_refused().empty()
          ? x.drain_wait()
          : "its last checkpoint was refused: " + x.checkpoint_refused();
    if (!text.empty() && reported.insert(x.id()).second)
      ctx.out << "task " << printable(x.id()) << ": " << printable(text)
              << '\n';
  }
  ctx.out.flush();
  return ok();
}

exit_code await_empty(context& ctx, const std::string& node) {
  std::string moving;
  std::set<std::string> reported;
  auto has_named_logs = false;
  auto moved = std::chrono::steady_clock::now();
  for (;; std::this_thread::sleep_for(drain_pause)) {
    proto::Reply services;
    proto::Request request;
    request.mutable_services();
    auto answer
      = ask_complete_nodes(ctx.cluster(), ctx.connection().persistence);
    auto nodes = COPPICE_TRY(ctx.take_reply(std::move(answer)));
    auto* x = COPPICE_TRY(listed_node(ctx, node, nodes));
    if (x->leased() == 0)
      services = COPPICE_TRY(ctx.ask(std::move(request)));
    else
      COPPICE_TRY(print_waits(ctx, node, reported));
    auto left = find_left(node, nodes.nodes(), services.services());
    if (x->leased() == 0 && x->unsent_logs() > 0
        && !std::exchange(has_named_logs, true))
      ctx.out << printable(node) << " is storing the output of its tasks\n"
              << std::flush;
    if (x->leased() + x->unsent_logs() == 0 && left.moving.empty()) {
      ctx.out << left.advice << "nothing runs on " << printable(node)
              << " any more"
              << (left.staying.empty()
                    ? ""
                    : ", except what no other node can run: " + left.staying)
              << "\n";
      return exit_code::success;
    }
    if (x->drained_ms() == 0) {
      ctx.complain("node " + quote(node) + " was released in the meantime");
      return exit_code::refused;
    }
    auto now = std::chrono::steady_clock::now();
    if (std::exchange(moving, left.moving) != left.moving || moving.empty())
      moved = now;
    if (now > moved + move_patience) {
      ctx.complain("these services do not move: " + moving
                   + "; 'coppice status' shows why");
      return exit_code::work_failed;
    }
  }
}

exit_code drain(context& ctx, const drain_order& x) {
  proto::Request request;
  request.mutable_drain()->set_node(x.node);
  request.mutable_drain()->set_deadline_ms(x.deadline.count());
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  proto::Request query;
  query.mutable_nodes();
  reply = COPPICE_TRY(ctx.ask(std::move(query)));
  if (is_incomplete(reply)) {
    ctx.out << "Node " << printable(x.node)
            << " gets no tasks until 'coppice release " << printable(x.node)
            << "'; a leader is missing, so its tasks are unknown.\n";
  } else {
    auto* now = COPPICE_TRY(listed_node(ctx, x.node, reply));
    ctx.out << drain_note(*now, now_ms()) << "\n";
  }
  ctx.out.flush();
  if (x.waits)
    return await_empty(ctx, x.node);
  proto::Request services;
  services.mutable_services();
  reply = COPPICE_TRY(ctx.ask(std::move(services)));
  ctx.out << find_left(x.node, {}, reply.services()).advice;
  return exit_code::success;
}

result<action> prepare_drain(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1, "node"));
  auto deadline = COPPICE_TRY(args.duration(
    "deadline", std::chrono::milliseconds{1}, max_stated_duration));
  drain_order x{args.words[0], deadline.value_or(std::chrono::milliseconds{0}),
                args.has("wait")};
  return action{[x](context& ctx) { return drain(ctx, x); }};
}

} // namespace

const command drain_command_info{
  .name = "drain",
  .brief = "move running tasks off a node, and give it no new ones",
  .synopsis = "[options] NODE",
  .text
  = "The node gets no new tasks, even after it restarts, until you run\n"
    "'coppice release NODE'. Running tasks are asked to save a checkpoint,\n"
    "and resume from it on another node. A task with --resume moves the next\n"
    "time it writes its restart files. A task that saves no checkpoint runs\n"
    "until it finishes, or until the --deadline if you set one. Draining a\n"
    "node again replaces the deadline. Services move too, unless they have\n"
    "files in $COPPICE_DATA.\n"
    "\n"
    "Example: coppice drain worker-3\n"
    "         coppice drain worker-3 --deadline 10m --wait\n",
  .declare = declare_drain,
  .prepare = prepare_drain,
};

} // namespace coppice
