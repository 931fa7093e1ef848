// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/commands/flow/backfill.hpp"
#include "apps/commands/task/watch.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render_flow.hpp"
#include "apps/render/render_outcomes.hpp"
#include "apps/render/text.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/text/utf8.hpp"
#include "runtime/trigger/definition_review.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_flow(po::options_description& x) {
  x.add_options()("parameter,p", texts_value("NAME=VALUE"),
                  "start, backfill: parameter of the run; may be repeated")(
    "key", text_value("KEY"),
    "start: idempotency key; starting again with the same key returns the "
    "existing run")("wait,w", "start: show progress until the run has ended")(
    "limit", text_value("N"), "history: at most N runs (default 20)")(
    "from", text_value("DAY"), "backfill: first day, e.g. 2026-11-20")(
    "to", text_value("DAY"),
    "backfill: last day")("parallel", text_value("N"),
                          "backfill: number of runs at a time (default 1)")(
    "trigger", text_value("NAME"),
    "backfill: the trigger to follow, if several start the flow")(
    "again", "backfill: also repeat times that have already run")(
    "cancel", "backfill: cancel the unfinished runs of these days instead")(
    "json", "print one JSON object per line");
}

// -- reading ------------------------------------------------------------------

exit_code list_flows(context& ctx, bool json) {
  proto::Request request;
  request.mutable_flows();
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  if (json)
    for (auto& x : reply.flows().flows())
      ctx.out << to_json(x) << "\n";
  else
    ctx.out << render_flows(reply.flows(), now_ms());
  return code;
}

exit_code show_flow(context& ctx, const std::string& flow, bool json) {
  proto::Request request;
  request.mutable_flows()->add_names(flow);
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  for (auto& x : reply.flows().flows()) {
    if (x.definition().flow().name() != flow)
      break; // A flow that it runs.
    if (json)
      ctx.out << to_json(x.definition()) << "\n";
    else
      ctx.out << render_flow(x.definition(), now_ms());
    auto find = [&](const std::string& name) -> const proto::Flow* {
      for (auto& other : reply.flows().flows())
        if (other.definition().flow().name() == name)
          return &other.definition().flow();
      return nullptr;
    };
    for (auto& text : warnings_of_stored(x.definition().flow(), find))
      ctx.complain("warning: " + text);
    return code;
  }
  ctx.complain("there is no flow " + quote(flow)
               + "; 'coppice flow list' lists them");
  return exit_code::refused;
}

exit_code show_run(context& ctx, const std::string& run, bool json) {
  proto::Request request;
  request.mutable_get()->add_ids(run);
  request.mutable_get()->set_full(true);
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  // Without an item there is no such run.
  auto found = reply.get().items().empty() ? proto::GetReply::Item{}
                                           : reply.get().items(0);
  if (found.has_error() || !found.task().has_jobs()) {
    // A member gets only an outline of other products' tasks.
    auto is_hidden = found.has_task() && found.task().product().empty();
    ctx.complain(found.has_error() ? found.error().message()
                 : is_hidden       ? "task " + run + " is in another product"
                                   : "task " + run + " is not a run of a flow");
    return exit_code::refused;
  }
  std::vector<proto::Task> jobs;
  if (!list_parts(ctx, run, jobs, code))
    return code;
  if (!json) {
    ctx.out << render_run(found.task(), jobs, now_ms());
    return code;
  }
  ctx.out << to_json(found.task()) << "\n";
  for (auto& x : jobs)
    ctx.out << to_json(x) << "\n";
  return code;
}

/// Warns of a name that may be misspelt. It is no error: a flow may be removed.
void warn_if_unknown(context& ctx, const std::string& flow) {
  proto::Request request;
  request.mutable_flows()->add_names(flow);
  auto reply = ctx.cluster().ask(std::move(request));
  if (reply && reply.value().has_flows()
      && reply.value().flows().flows().empty())
    ctx.complain("warning: there is no flow " + quote(flow)
                 + "; 'coppice flow list' lists them");
}

exit_code list_runs(context& ctx, const std::string& flow, size_t limit,
                    bool json) {
  std::vector<proto::Task> runs;
  proto::ListRequest what;
  what.set_product(product_of_flow(flow));
  what.set_flow(flow);
  what.set_newest_first(true);
  what.set_limit(static_cast<uint32_t>(limit));
  auto code = exit_code::success;
  do {
    proto::Request request;
    *request.mutable_list() = what;
    proto::Reply reply;
    if (!ctx.ask(std::move(request), reply, code))
      return code;
    for (auto& x : reply.list().tasks())
      if (runs.size() < limit)
        runs.push_back(x);
    what.set_after(reply.list().next());
    what.set_after_ms(reply.list().next_ms());
  } while (!what.after().empty() && runs.size() < limit);
  if (runs.empty())
    warn_if_unknown(ctx, flow);
  if (json)
    for (auto& x : runs)
      ctx.out << to_json(x) << "\n";
  else
    ctx.out << render_runs(runs, now_ms());
  return code;
}

// -- changes ------------------------------------------------------------------

exit_code start_run(context& ctx, const proto::StartFlowRequest& what,
                    bool wait, bool json) {
  proto::Request request;
  *request.mutable_start_flow() = what;
  proto::SubmitReply::Item item;
  auto code = exit_code::success;
  if (!start_task(ctx, std::move(request), item, code))
    return code;
  ctx.out << (json ? to_json(item) : item.id()) << std::endl;
  // Programs only want to read the id.
  return wait ? watch_tasks(ctx, {item.id()}, ctx.err, ctx.err_screen) : code;
}

exit_code remove_flows(context& ctx, const std::vector<std::string>& flows) {
  proto::Request request;
  auto& change = *request.mutable_change_flows()->mutable_change();
  change.mutable_remove()->Add(flows.begin(), flows.end());
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  for (auto& x : flows)
    ctx.out << printable(x) << " is removed; its runs continue\n";
  return code;
}

exit_code skip_jobs(context& ctx, const std::string& run,
                    const std::vector<std::string>& jobs) {
  proto::Request request;
  auto& retry = *request.mutable_retry();
  retry.add_ids(run);
  retry.mutable_jobs()->Add(jobs.begin(), jobs.end());
  retry.set_how(proto::LEAVE_OUT);
  proto::Reply reply;
  auto code = exit_code::success;
  if (!ctx.ask(std::move(request), reply, code))
    return code;
  for (auto& item : reply.retry().items())
    if (item.has_error()) {
      ctx.complain(item.error().message());
      return exit_code::refused;
    }
  ctx.out << run << " continues without "
          << (jobs.size() == 1 ? printable(jobs[0]) : "these jobs") << "\n";
  return code;
}

// -- arguments ----------------------------------------------------------------

result<action> prepare_start(const arguments& args) {
  proto::StartFlowRequest what;
  what.set_name(args.words[1]);
  if (auto okay = read_parameters(args, what); !okay)
    return okay.error();
  if (!is_valid_utf8(args.text("key")))
    return usage_error("--key: " + quote(args.text("key"))
                       + " is not valid UTF-8");
  what.set_idempotency_key(args.has("key") ? args.text("key")
                                           : make_idempotency_key());
  return action{[what, wait = args.has("wait"), json = args.has("json")](
                  context& ctx) { return start_run(ctx, what, wait, json); }};
}

result<action> prepare_runs(const arguments& args) {
  auto limit = args.number("limit", 20, 1, 1'000);
  if (!limit)
    return limit.error();
  return action{[flow = args.words[1], n = static_cast<size_t>(limit.value()),
                 json = args.has("json")](context& ctx) {
    return list_runs(ctx, flow, n, json);
  }};
}

result<action> prepare_skip(const arguments& args) {
  if (auto okay = expect_task_id(args.words[1]); !okay)
    return okay.error();
  if (args.words.size() < 3)
    return usage_error("the name of the job is missing");
  std::vector<std::string> jobs{args.words.begin() + 2, args.words.end()};
  return with_tasks({args.words[1]}, [jobs](context& ctx, auto& found) {
    return skip_jobs(ctx, found.front(), jobs);
  });
}

result<action> prepare_run_status(const arguments& args) {
  auto ids = args;
  ids.words.erase(ids.words.begin());
  if (auto okay = task_ids(ids, 1); !okay)
    return okay.error();
  return with_tasks(ids.words,
                    [json = args.has("json")](context& ctx, auto& found) {
                      return show_run(ctx, found.front(), json);
                    });
}

result<action> prepare_flow(const arguments& args) {
  if (auto okay = expect_words(args, 1, 1'000, "the action"); !okay)
    return okay.error();
  auto& verb = args.words[0];
  auto json = args.has("json");
  if (args.has("cancel") && verb != "backfill")
    return usage_error("--cancel is for 'flow backfill'; use 'coppice cancel'");
  if (verb == "list" && args.words.size() == 1)
    return action{[json](context& ctx) { return list_flows(ctx, json); }};
  /// Arguments of each verb, and how many of them.
  struct rule {
    const char* what;
    size_t most;
    result<action> (*prepare)(const arguments&);
  };
  static const std::map<std::string, rule> verbs{
    {"list", {"", 0, nullptr}},
    {"show",
     {"the name of the flow", 1,
      [](const arguments& x) -> result<action> {
        return action{[flow = x.words[1], json = x.has("json")](context& ctx) {
          return show_flow(ctx, flow, json);
        }};
      }}},
    {"start", {"the name of the flow", 1, prepare_start}},
    {"status", {"the id of the run", 1, prepare_run_status}},
    {"history", {"the name of the flow", 1, prepare_runs}},
    {"backfill", {"the name of the flow", 1, prepare_backfill}},
    {"skip", {"the id of the run", 999, prepare_skip}},
    {"remove",
     {"the name of the flow", 999,
      [](const arguments& x) -> result<action> {
        return action{[flows = std::vector<std::string>{
                         x.words.begin() + 1, x.words.end()}](context& ctx) {
          return remove_flows(ctx, flows);
        }};
      }}},
  };
  auto found = verbs.find(verb);
  if (found == verbs.end())
    return usage_error(quote(verb)
                       + " is not list, show, start, status,"
                         " history, backfill, skip or remove");
  auto& x = found->second;
  if (auto okay = expect_words(args, x.most == 0 ? 1 : 2, 1 + x.most, x.what);
      !okay)
    return okay.error();
  return x.prepare(args);
}

} // namespace

const command flow_command_info{
  .name = "flow",
  .brief = "start flows and follow their runs",
  .synopsis = "[options] list | show NAME | start NAME | status RUN | "
              "history NAME | backfill NAME | skip RUN JOB... | remove NAME...",
  .text
  = "A flow is a workflow of jobs, defined with 'coppice apply'. Each run of\n"
    "a flow is a task: 'cancel', 'pause', 'resume', 'retry', 'watch' and\n"
    "'explain' take its id, or RUN/JOB for one of its jobs.\n"
    "\n"
    "'skip' treats failed or unstarted jobs as succeeded, so that the run can\n"
    "continue. 'backfill' starts a run for each time that the flow's trigger\n"
    "was due in a range of days, except times that have already run.\n"
    "\n"
    "Example: coppice flow start bank/nightly -p day=2026-11-20 --wait\n"
    "         coppice flow status bank/nightly\n",
  .declare = declare_flow,
  .prepare = prepare_flow,
};

} // namespace coppice
