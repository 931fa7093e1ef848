// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/commands/flow/backfill.hpp"
#include "apps/commands/flow/start.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render_flow.hpp"
#include "apps/render/render_outcomes.hpp"
#include "apps/render/text.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/text/utf8.hpp"
#include "runtime/trigger/definition_review.hpp"

#include <map>
#include <utility>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_flow(po::options_description& x) {
  x.add_options()("parameter,p", texts_value("NAME=VALUE"),
                  "start, backfill: parameter of the run; history: only runs "
                  "with this value; may be repeated")(
    "key", text_value("KEY"),
    "start: idempotency key; starting again with the same key returns the "
    "existing run")("wait,w", "start: show progress until the run has ended")(
    "limit", text_value("N"), "history: at most N runs (default 20)")(
    "from", text_value("DAY"), "backfill: first day, e.g. 2026-11-20")(
    "to", text_value("DIR|DAY"),
    "start --follow: folder for the results (default: the current one); "
    "backfill: last day")("parallel", text_value("N"),
                          "backfill: number of runs at a time (default 1)")(
    "trigger", text_value("NAME"),
    "backfill: the trigger to follow, if several start the flow")(
    "again", "backfill: also repeat times that have already run")(
    "cancel", "backfill: cancel the unfinished runs of these days instead")(
    "json", "print one JSON object per line");
  declare_start_options(x);
}

// -- reading ------------------------------------------------------------------

exit_code list_flows(context& ctx, bool json) {
  proto::Request request;
  request.mutable_flows();
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  if (json)
    for (auto& x : reply.flows().flows())
      ctx.out << to_json(x) << "\n";
  else
    ctx.out << render_flows(reply.flows(), now_ms());
  return exit_code::success;
}

exit_code show_flow(context& ctx, const std::string& flow, bool json) {
  proto::Request request;
  request.mutable_flows()->add_names(flow);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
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
    return exit_code::success;
  }
  ctx.complain("there is no flow " + quote(flow)
               + "; 'coppice flow list' lists them");
  return exit_code::refused;
}

exit_code show_run(context& ctx, const std::string& run, bool json) {
  proto::Request request;
  request.mutable_get()->add_ids(run);
  request.mutable_get()->set_full(true);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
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
  auto jobs = COPPICE_TRY(list_parts(ctx, run));
  if (!json) {
    ctx.out << render_run(found.task(), jobs, now_ms());
    return exit_code::success;
  }
  ctx.out << to_json(found.task()) << "\n";
  for (auto& x : jobs)
    ctx.out << to_json(x) << "\n";
  return exit_code::success;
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

exit_code list_runs(context& ctx, proto::ListRequest what, bool json) {
  std::vector<proto::Task> runs;
  const size_t limit = what.limit();
  do {
    proto::Request request;
    *request.mutable_list() = what;
    auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
    for (auto& x : reply.list().tasks())
      if (runs.size() < limit)
        runs.push_back(x);
    what.set_after(reply.list().next());
    what.set_after_ms(reply.list().next_ms());
  } while (!what.after().empty() && runs.size() < limit);
  if (runs.empty())
    warn_if_unknown(ctx, what.flow());
  if (json)
    for (auto& x : runs)
      ctx.out << to_json(x) << "\n";
  else
    ctx.out << render_runs(runs, now_ms());
  return exit_code::success;
}

// -- changes ------------------------------------------------------------------

exit_code remove_flows(context& ctx, const std::vector<std::string>& flows) {
  proto::Request request;
  auto& change = *request.mutable_change_flows()->mutable_change();
  change.mutable_remove()->Add(flows.begin(), flows.end());
  COPPICE_TRY(ctx.ask(std::move(request)));
  for (auto& x : flows)
    ctx.out << printable(x) << " is removed; its runs continue\n";
  return exit_code::success;
}

exit_code skip_jobs(context& ctx, const std::string& run,
                    const std::vector<std::string>& jobs) {
  proto::Request request;
  auto& retry = *request.mutable_retry();
  retry.add_ids(run);
  retry.mutable_jobs()->Add(jobs.begin(), jobs.end());
  retry.set_how(proto::LEAVE_OUT);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  for (auto& item : reply.retry().items())
    if (item.has_error()) {
      ctx.complain(item.error().message());
      return exit_code::refused;
    }
  ctx.out << run << " continues without "
          << (jobs.size() == 1 ? printable(jobs[0]) : "these jobs") << "\n";
  return exit_code::success;
}

// -- arguments ----------------------------------------------------------------

result<action> prepare_runs(const arguments& args) {
  auto limit = COPPICE_TRY(args.number("limit", 20, 1, 1'000));
  proto::ListRequest what;
  what.set_flow(args.words[1]);
  what.set_product(product_of_flow(what.flow()));
  what.set_newest_first(true);
  what.set_limit(static_cast<uint32_t>(limit));
  for (auto& text : args.texts("parameter")) {
    auto equals = text.find('=');
    if (equals == text.npos || !is_valid_utf8(text))
      return usage_error("--parameter: " + quote(text) + " is not NAME=VALUE");
    (*what.mutable_parameters())[text.substr(0, equals)]
      = text.substr(equals + 1);
  }
  return action{[what, json = args.has("json")](context& ctx) {
    return list_runs(ctx, what, json);
  }};
}

result<action> prepare_skip(const arguments& args) {
  COPPICE_TRY(expect_task_id(args.words[1]));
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
  COPPICE_TRY(task_ids(ids, 1));
  return with_tasks(ids.words,
                    [json = args.has("json")](context& ctx, auto& found) {
                      return show_run(ctx, found.front(), json);
                    });
}

result<action> prepare_flow(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1'000, "the action"));
  auto& verb = args.words[0];
  auto json = args.has("json");
  if (args.has("cancel") && verb != "backfill")
    return usage_error("--cancel is for 'flow backfill'; use 'coppice cancel'");
  if (verb != "start")
    COPPICE_TRY(expect_no_start_options(args));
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
    {"start", {"the name or the file of the flow", 1, prepare_start}},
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
  COPPICE_TRY(expect_words(args, x.most == 0 ? 1 : 2, 1 + x.most, x.what));
  return x.prepare(args);
}

} // namespace

const command flow_command_info{
  .name = "flow",
  .brief = "start flows and follow their runs",
  .synopsis = "[options] list | show NAME | start NAME|FILE | status RUN | "
              "history NAME | backfill NAME | skip RUN JOB... | remove NAME...",
  .text
  = "A flow is a workflow of jobs, defined with 'coppice apply'. Each run of\n"
    "a flow is a task: 'cancel', 'pause', 'resume', 'retry', 'watch' and\n"
    "'explain' take its id, or RUN/JOB for one of its jobs.\n"
    "\n"
    "'start' also takes a TOML file, which it does not store. With --follow,\n"
    "it exits with 0 if the run succeeded, or 1 if not. Ctrl-C stops\n"
    "following, not the run.\n"
    "\n"
    "'skip' treats failed or unstarted jobs as succeeded, so that the run can\n"
    "continue. 'backfill' starts a run for each time that the flow's trigger\n"
    "was due in a range of days, except times that have already run.\n"
    "\n"
    "Example: coppice flow start bank/nightly -p day=2026-11-20 --wait\n"
    "         coppice flow start pipe.toml --table batch2.csv -f --to results\n"
    "         coppice flow status bank/nightly\n",
  .declare = declare_flow,
  .prepare = prepare_flow,
};

} // namespace coppice
