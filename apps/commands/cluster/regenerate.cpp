// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/replies.hpp"
#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/task/reason_text.hpp"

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
  x.add_options()("reason", text_value("TEXT"),
                  "reason to record in the history")(
    "wait", "wait until the regeneration has ended, and print the outcome");
}

cli_result<std::vector<proto::RegenerationRow>>
look(context& ctx, const std::set<uint64_t>& numbers) {
  proto::Request request;
  request.mutable_regenerations()->set_limit(most_regenerations);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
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
    auto found = COPPICE_TRY(look(ctx, numbers));
    // A member no longer sees those of a service that was removed.
    if (found.empty()) {
      ctx.complain("the regeneration is no longer listed");
      return exit_code::work_failed;
    }
    for (auto& x : found) {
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

/// Asks until the attempt has ended, since nothing of the request is durable.
exit_code regenerate_task(context& ctx, const std::string& id,
                          const std::string& reason) {
  proto::Request request;
  auto& x = *request.mutable_regenerate_task();
  x.set_id(id);
  x.set_reason(reason);
  for (;; std::this_thread::sleep_for(progress_pause)) {
    auto reply = COPPICE_TRY(ctx.ask(request));
    auto& said = reply.regenerate_task();
    auto name = "attempt " + std::to_string(said.attempt()) + " of task " + id;
    if (x.attempt() == 0)
      ctx.out << name << " will stop as soon as its progress can be saved"
              << std::endl;
    x.set_attempt(said.attempt());
    if (!said.has_ended())
      continue;
    auto& end = said.ended();
    ctx.out << name << " has ended: " << describe(end.reason()) << '\n';
    if (!end.checkpoint_refused().empty())
      ctx.complain("its last checkpoint was not saved: "
                   + end.checkpoint_refused());
    return end.reason() == proto::TASK_REGENERATED
               && end.checkpoint_refused().empty()
             ? exit_code::success
             : exit_code::work_failed;
  }
}

/// A node may have a name that looks like the id of a task.
bool names_task(context& ctx, const std::string& target) {
  // SERVICE/N is an instance, and PRODUCT/FLOW/JOB a task.
  auto is_job = std::ranges::count(target, '/') > 1 && expect_task_id(target);
  return (is_job || check_task_path(target))
         && !find_node(look_at_nodes(ctx), target);
}

exit_code regenerate_named_task(context& ctx, const regenerate_order& x) {
  return with_tasks_to_change({x.target}, [&](context&, auto& ids) {
    return regenerate_task(ctx, ids[0], x.reason);
  })(ctx);
}

exit_code regenerate(context& ctx, const regenerate_order& x) {
  if (names_task(ctx, x.target))
    return regenerate_named_task(ctx, x);
  proto::Request request;
  request.mutable_regenerate()->set_target(x.target);
  request.mutable_regenerate()->set_reason(x.reason);
  auto before = x.waits ? look_at_nodes(ctx) : proto::NodesReply{};
  auto code = exit_code::success;
  auto answer = ctx.cluster().ask(std::move(request));
  // Nodes and services take precedence over the names of tasks.
  if (answer && code_of(answer.value().error()) == ec::not_found
      && is_task_name(ctx, x.target))
    return regenerate_named_task(ctx, x);
  auto reply = COPPICE_TRY(ctx.take_reply(std::move(answer)));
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
  COPPICE_TRY(expect_words(args, 1, 1, "node, service or task"));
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
                  "number of regenerations to show, at most 1000 (default 20)")(
    "json", "print one JSON object per line");
}

/// The others are worth showing even if a shard does not answer.
void add_those_of_tasks(context& ctx, const history_order& x,
                        std::vector<proto::RegenerationRow>& rows) {
  proto::Request request;
  request.mutable_task_regenerations()->set_of(x.of);
  request.mutable_task_regenerations()->set_limit(x.last);
  auto reply = ctx.cluster().ask(std::move(request));
  if (!reply || reply.value().has_error())
    return ctx.complain(
      "warning: cannot list the regenerations of tasks: "
      + (reply ? reply.value().error().message() : reply.error().message));
  if (reply.value().regenerations().regenerations().empty())
    return;
  auto& more = reply.value().regenerations().regenerations();
  rows.insert(rows.end(), more.begin(), more.end());
  keep_latest(rows, x.last);
}

exit_code show(context& ctx, const history_order& x) {
  proto::Request request;
  request.mutable_regenerations()->set_of(x.of);
  request.mutable_regenerations()->set_limit(x.last);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  auto& known = reply.regenerations().regenerations();
  std::vector<proto::RegenerationRow> rows{known.begin(), known.end()};
  add_those_of_tasks(ctx, x, rows);
  // The latest comes last, as with events.
  std::reverse(rows.begin(), rows.end());
  for (auto& row : rows)
    ctx.out << (x.json ? to_json(row) + "\n"
                       : render_regeneration(row, now_ms()));
  return exit_code::success;
}

result<action> prepare_history(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 1, "node, service or task"));
  auto last = COPPICE_TRY(args.number("last", 20, 1, most_regenerations));
  history_order x{args.words.empty() ? "" : args.words[0],
                  static_cast<uint32_t>(last), args.has("json")};
  if (x.of.find('/') == std::string::npos || !check_task_path(x.of))
    return action{[x](context& ctx) { return show(ctx, x); }};
  return with_tasks({x.of}, [x](context& ctx, auto& ids) {
    return show(ctx, {ids[0], x.last, x.json});
  });
}

} // namespace

const command regenerate_command_info{
  .name = "regenerate",
  .brief = "restart a node, service or task without losing work",
  .synopsis = "[options] NODE | SERVICE[/INSTANCE] | TASK",
  .text
  = "A node first stops getting new work. Its tasks move to other nodes at\n"
    "their next checkpoint. Its services move too, or save their state if\n"
    "they cannot move. The node then restarts with the program and\n"
    "configuration that are on disk, loads the saved state, and accepts work\n"
    "again. Requests to its services are delayed, but not lost. --wait also\n"
    "prints what changed on the node. Coppice refuses to restart a manager if\n"
    "the managers would lose their quorum.\n"
    "\n"
    "A service restarts one instance at a time.\n"
    "\n"
    "A task must use --resume or save checkpoints. It saves its progress and\n"
    "continues in a new attempt. For a task, this command always waits until\n"
    "the old attempt has ended.\n"
    "\n"
    "Example: coppice regenerate worker-3 --reason 'new kernel' --wait\n"
    "         coppice regenerate web\n",
  .declare = declare_regenerate,
  .prepare = prepare_regenerate,
};

const command regenerations_command_info{
  .name = "regenerations",
  .brief = "list planned restarts with their reasons and durations",
  .synopsis = "[options] [NODE | SERVICE | TASK]",
  .text
  = "The newest regeneration is printed last. The cluster keeps the last\n"
    "1,000 regenerations of nodes and services, and each shard keeps the last\n"
    "1,000 of its tasks.\n"
    "\n"
    "Example: coppice regenerations --last 5\n"
    "         coppice regenerations worker-3 --json\n",
  .declare = declare_history,
  .prepare = prepare_history,
};

} // namespace coppice
