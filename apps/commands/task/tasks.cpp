// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/cli/task_pages.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/render_outcomes.hpp"
#include "apps/render/text.hpp"
#include "runtime/output/output_reader.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"

#include <set>

namespace po = boost::program_options;

namespace coppice {

namespace {

struct task_list_options {
  proto::ListRequest request;
  bool all = false;
  bool stale = false;
  bool json = false;
  bool shows_causes = false;
};

void declare_tasks(po::options_description& x) {
  x.add_options()("product", text_value("NAME"), "only tasks of this product")(
    "owner", text_value("NAME"), "only tasks that NAME has submitted")(
    "mine", "only your own tasks")("name", text_value("TEXT"),
                                   "only tasks with exactly this name")(
    "state", texts_value("STATE"),
    "only tasks in this state: waiting, leased, running, succeeded, failed, "
    "cancelled or timed-out; may be repeated")("after", text_value("ID"),
                                               "start after this task")(
    "limit", text_value("N"), "show at most N tasks, 1 to 1000 (default 100)")(
    "of", text_value("ID"),
    "the pieces of this distributed job, or the jobs of this run")(
    "failed",
    "only tasks that failed or timed out, with the cause, most recently ended "
    "first")("all", "show all tasks")("newest", "show the newest first")(
    "since", text_value("TIME"),
    "only tasks submitted within this time, e.g. 24h, the newest first; with "
    "--failed: tasks that ended within this time")(
    "json", "print one JSON object per line")("stale", stale_help);
}

void print(context& ctx, const task_list_options& what,
           const proto::ListReply& page) {
  if (what.json) {
    for (auto& x : page.tasks())
      ctx.out << to_json(x) << "\n";
  } else if (what.shows_causes) {
    ctx.out << render_failed({page.tasks().begin(), page.tasks().end()});
  } else {
    ctx.out << render_tasks({page.tasks().begin(), page.tasks().end()},
                            now_ms());
  }
  ctx.out.flush();
}

exit_code list(context& ctx, task_list_options what) {
  for (auto first = true;; first = false) {
    proto::Request request;
    *request.mutable_list() = what.request;
    request.set_stale(what.stale);
    request.set_wants_waits(true);
    auto reply
      = COPPICE_TRY(find_tasks(ctx, std::move(request), what.request.limit()));
    if (first)
      ctx.note_age(reply);
    if (first || !reply.list().tasks().empty())
      print(ctx, what, reply.list());
    // A heading without rows would look as if something was missing.
    if (first && reply.list().tasks().empty() && !what.json)
      ctx.err << "no tasks" << std::endl;
    if (reply.list().next().empty())
      return exit_code::success;
    if (!what.all) {
      ctx.complain(what.request.newest_first()
                     ? "there are more: --all, or a higher --limit"
                     : "there are more: --after=" + reply.list().next()
                         + ", or --all");
      return exit_code::success;
    }
    what.request.set_after(reply.list().next());
    what.request.set_after_ms(reply.list().next_ms());
  }
}

/// Shows all running tasks, then the latest waiting ones, and then the latest
/// others.
exit_code show_overview(context& ctx) {
  constexpr size_t rows = 100;
  std::vector<proto::Task> shown;
  std::set<std::string> ids;
  proto::Reply latest;
  auto has_more = false;
  for (auto& states : std::vector<std::vector<proto::TaskState>>{
         {proto::LEASED, proto::RUNNING}, {proto::WAITING}, {}}) {
    proto::Request request;
    request.set_wants_waits(true);
    request.mutable_list()->set_newest_first(true);
    request.mutable_list()->mutable_states()->Add(states.begin(), states.end());
    request.mutable_list()->set_wants_total(states.empty());
    auto limit = states.size() > 1 ? SIZE_MAX : rows;
    latest = COPPICE_TRY(find_tasks(ctx, request, limit));
    has_more |= !latest.list().next().empty();
    for (auto& x : latest.list().tasks())
      if (ids.insert(x.id()).second && shown.size() < limit)
        shown.push_back(x);
  }
  has_more |= ids.size() > shown.size();
  ctx.out << render_tasks(shown, now_ms()) << std::flush;
  if (shown.empty())
    ctx.err << "no tasks" << std::endl;
  if (auto total = latest.list().total(); total > shown.size())
    ctx.complain("there are " + std::to_string(total - shown.size())
                 + " more: --all, or a filter");
  else if (has_more && !latest.list().has_total())
    ctx.complain("there are more: --all, or a filter");
  return exit_code::success;
}

result<action> prepare_tasks(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  if (std::ranges::none_of(std::array{"product", "owner", "mine", "name",
                                      "state", "after", "limit", "of", "failed",
                                      "all", "newest", "since", "json",
                                      "stale"},
                           [&](auto* x) { return args.has(x); }))
    return action{show_overview};
  task_list_options what;
  what.all = args.has("all");
  what.json = args.has("json");
  what.stale = args.has("stale");
  auto limit
    = COPPICE_TRY(args.number("limit", what.all ? 1'000 : 100, 1, 1'000));
  what.request.set_limit(static_cast<uint32_t>(limit));
  what.request.set_product(args.text("product"));
  if (args.has("mine") && args.has("owner"))
    return usage_error("--mine and --owner contradict each other");
  if (args.has("owner") && args.text("owner").empty())
    return usage_error("--owner needs a name");
  if (args.has("name")
      && (args.text("name").empty() || !is_valid_utf8(args.text("name"))))
    return usage_error("--name: " + quote(args.text("name"))
                       + " is not a name");
  what.request.set_name(args.text("name"));
  what.request.set_mine(args.has("mine"));
  what.request.set_owner(clean_utf8(args.text("owner"), max_owner_bytes));
  for (auto* option : {"after", "of"})
    if (args.has(option))
      if (auto okay = expect_task_id(args.text(option)); !okay)
        return usage_error("--" + std::string{option} + ": "
                           + okay.error().message);
  if (auto okay = check_output_name(args.text("after"));
      !okay && args.has("after"))
    return usage_error("--after: " + okay.error().message);
  auto since = COPPICE_TRY(
    args.duration("since", std::chrono::milliseconds{1}, max_stated_duration));
  if (since)
    what.request.set_max_age_ms(since->count());
  what.request.set_newest_first(since || args.has("newest"));
  if (what.request.newest_first() && args.has("of"))
    return usage_error("--of lists pieces in their own order, so it cannot be "
                       "combined with --newest or --since");
  if (what.request.newest_first() && args.has("after"))
    return usage_error("--after continues in the order of the ids, so it "
                       "cannot be combined with --newest or --since");
  for (auto& text : args.texts("state")) {
    auto state = parse_state(text);
    if (!state)
      return usage_error("--state: " + state.error().message);
    what.request.add_states(state.value());
  }
  what.shows_causes = args.has("failed");
  what.request.set_of(args.text("of"));
  what.request.set_after(args.text("after"));
  if (args.has("failed"))
    if (auto okay = select_failed(what.request); !okay)
      return usage_error("--failed " + okay.error().message);
  auto list_found = [what](context& ctx, auto& ids) {
    auto order = what;
    order.request.set_of(ids[0]);
    order.request.set_after(ids[1]);
    return list(ctx, std::move(order));
  };
  return with_tasks({args.text("of"), args.text("after")}, list_found,
                    what.stale);
}

} // namespace

const command tasks_command_info{
  .name = "tasks",
  .brief = "list tasks",
  .synopsis = "[options]",
  .text
  = "Without options, lists all running tasks, followed by the most recent\n"
    "waiting and finished ones, up to 100 rows. With any option, lists tasks\n"
    "in the order of their ids.\n"
    "\n"
    "Example: coppice tasks --product=reports --state=running\n"
    "         coppice tasks --failed --since 24h\n",
  .declare = declare_tasks,
  .prepare = prepare_tasks,
};

} // namespace coppice
