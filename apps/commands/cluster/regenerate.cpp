// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"

#include <algorithm>
#include <set>
#include <thread>

namespace po = boost::program_options;

namespace coppice {

namespace {

/// Interval between checks of the progress.
constexpr auto progress_pause = std::chrono::milliseconds{250};

constexpr int64_t most_regenerations = 1'000;

// -- regenerate ---------------------------------------------------------------

struct regenerate_order {
  std::string target;
  std::string reason;
  bool waits = false;
};

void declare_regenerate(po::options_description& x) {
  x.add_options()("reason", text_value("TEXT"), "recorded in the history")(
    "wait", "wait until it has ended, and print the outcome");
}

result<std::vector<proto::RegenerationRow>>
look(context& ctx, const std::set<uint64_t>& numbers, exit_code& code) {
  proto::Request request;
  request.mutable_regenerations()->set_limit(most_regenerations);
  proto::Reply reply;
  if (!ctx.ask(std::move(request), reply, code))
    return error{ec::not_found, ""};
  std::vector<proto::RegenerationRow> out;
  for (auto& x : reply.regenerations().regenerations())
    if (numbers.count(x.number()) > 0)
      out.push_back(x);
  return out;
}

proto::NodesReply look_at_nodes(context& ctx) {
  proto::Request request;
  request.mutable_nodes();
  auto reply = ctx.cluster().ask(std::move(request));
  return reply ? std::move(*reply.value().mutable_nodes())
               : proto::NodesReply{};
}

const proto::Node* find_node(const proto::NodesReply& xs,
                             const std::string& name) {
  for (auto& x : xs.nodes())
    if (x.name() == name)
      return &x;
  return nullptr;
}

/// Prints what has changed on a node, which restarts with the program and
/// configuration that are on disk at that time.
void show_news(context& ctx, const proto::RegenerationRow& x,
               const proto::NodesReply& before) {
  auto* was = find_node(before, x.node());
  if (!x.service().empty() || !was)
    return;
  auto now = look_at_nodes(ctx);
  if (auto* is = find_node(now, x.node()))
    ctx.out << render_news(*was, *is);
}

exit_code await_end(context& ctx, std::set<uint64_t> numbers,
                    const proto::NodesReply& before) {
  auto code = exit_code::success;
  while (!numbers.empty()) {
    auto found = look(ctx, numbers, code);
    if (!found)
      return code;
    for (auto& x : found.value()) {
      if (is_under_way(x))
        continue;
      numbers.erase(x.number());
      ctx.out << render_regeneration(x, now_ms());
      show_news(ctx, x, before);
      ctx.out.flush();
      if (x.outcome() != proto::REGENERATED || x.why().starts_with(unrenewed))
        code = exit_code::work_failed;
    }
    if (!numbers.empty())
      std::this_thread::sleep_for(progress_pause);
  }
  return code;
}

exit_code regenerate(context& ctx, const regenerate_order& x) {
  proto::Request request;
  request.mutable_regenerate()->set_target(x.target);
  request.mutable_regenerate()->set_reason(x.reason);
  auto before = x.waits ? look_at_nodes(ctx) : proto::NodesReply{};
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  std::set<uint64_t> numbers;
  for (auto& row : reply.regenerate().begun()) {
    numbers.insert(row.number());
    ctx.out << "regeneration " << row.number() << " of "
            << printable(describe_target(row)) << " begins\n";
  }
  ctx.out.flush();
  for (auto& other : reply.regenerate().not_begun()) {
    ctx.complain(describe_target(other.target()) + ": " + other.why());
    if (!other.settled())
      code = exit_code::refused;
  }
  auto ended = x.waits ? await_end(ctx, std::move(numbers), before) : code;
  return ended == exit_code::success ? code : ended;
}

result<action> prepare_regenerate(const arguments& args) {
  if (auto okay = expect_words(args, 1, 1, "node or service"); !okay)
    return okay.error();
  regenerate_order x{args.words[0],
                     args.has("reason") ? args.text("reason") : "",
                     args.has("wait")};
  if (x.reason.size() > max_regeneration_words)
    return usage_error("--reason: at most "
                       + std::to_string(max_regeneration_words) + " bytes");
  return action{[x](context& ctx) { return regenerate(ctx, x); }};
}

// -- regenerations ------------------------------------------------------------

struct history_order {
  std::string of;
  uint32_t last = 0;
  bool json = false;
};

void declare_history(po::options_description& x) {
  x.add_options()("last", text_value("N"),
                  "how many, at most 1000 (default 20)")(
    "json", "print one JSON object per line");
}

exit_code show(context& ctx, const history_order& x) {
  proto::Request request;
  request.mutable_regenerations()->set_of(x.of);
  request.mutable_regenerations()->set_limit(x.last);
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  auto& rows = *reply.mutable_regenerations()->mutable_regenerations();
  // The latest comes last, as with events.
  std::reverse(rows.begin(), rows.end());
  for (auto& row : rows)
    ctx.out << (x.json ? to_json(row) + "\n"
                       : render_regeneration(row, now_ms()));
  return code;
}

result<action> prepare_history(const arguments& args) {
  if (auto okay = expect_words(args, 0, 1, "node or service"); !okay)
    return okay.error();
  auto last = args.number("last", 20, 1, most_regenerations);
  if (!last)
    return last.error();
  history_order x{args.words.empty() ? "" : args.words[0],
                  static_cast<uint32_t>(last.value()), args.has("json")};
  return action{[x](context& ctx) { return show(ctx, x); }};
}

} // namespace

const command regenerate_command_info{
  .name = "regenerate",
  .brief = "restart a node or service without losing work",
  .synopsis = "[options] NODE | SERVICE[/INSTANCE]",
  .text
  = "The node gets no new work. Its tasks move at their next checkpoint, and\n"
    "its services to other nodes; the state of those that cannot move is\n"
    "saved. Then the node restarts with the program and configuration on\n"
    "disk, loads what was saved, and gets work again. Requests to its\n"
    "services wait, and none is lost. --wait also prints what changed about\n"
    "the node.\n"
    "\n"
    "The instances of a service restart one after the other. A request that\n"
    "would cost the managers their quorum is refused.\n"
    "\n"
    "Example: coppice regenerate worker-3 --reason 'new kernel' --wait\n"
    "         coppice regenerate web\n",
  .declare = declare_regenerate,
  .prepare = prepare_regenerate,
};

const command regenerations_command_info{
  .name = "regenerations",
  .brief = "show what was regenerated, why, and how long it took",
  .synopsis = "[options] [NODE | SERVICE]",
  .text = "The latest comes last. The cluster keeps the last 1,000.\n"
          "\n"
          "Example: coppice regenerations --last 5\n"
          "         coppice regenerations worker-3 --json\n",
  .declare = declare_history,
  .prepare = prepare_history,
};

} // namespace coppice
