// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/backfill.hpp"

#include "apps/commands/flow/backfill_runs.hpp"
#include "apps/commands/flow/trigger_next.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/text/utf8.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/firing_place.hpp"
#include "runtime/trigger/trigger_answers.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

constexpr int64_t seconds_per_day = 86'400;

struct backfill_options {
  /// Holds the name of the flow, and the parameters from `-p`.
  proto::StartFlowRequest start;
  std::string trigger;
  std::string from;
  std::string to;
  size_t parallel = 1;
  /// `--again`: also repeat runs that have run before.
  bool again = false;
  bool cancel = false;
  bool json = false;
};

/// Runs `coppice flow backfill`: reads the flow, its trigger and earlier runs,
/// prints the plan, and executes it.
class backfill {
public:
  backfill(context& ctx, const backfill_options& options)
    : ctx_(ctx),
      options_(options),
      flow_(options.start.name()) {
    // nop
  }

  exit_code run() {
    COPPICE_TRY(read_flows());
    COPPICE_TRY(read_trigger());
    COPPICE_TRY(read_schedule());
    COPPICE_TRY(read_date_range());
    backfill_plan plan{followed_, times_, request_,
                       [this](auto& name) { return find_flow(name); }};
    COPPICE_TRY(read_runs(plan));
    if (options_.cancel)
      return cancel_backfill(ctx_, plan, options_.json);
    COPPICE_TRY(announce(plan));
    return run_backfill(ctx_, plan,
                        {flow_, options_.parallel, cancel_command_line()});
  }

private:
  exit_code fail(exit_code code, const std::string& why) {
    ctx_.complain(why);
    return code;
  }

  std::string cancel_command_line() const {
    std::vector<std::string> words{"coppice", "flow",      "backfill",
                                   flow_,     "--from",    options_.from,
                                   "--to",    options_.to, "--cancel"};
    if (!options_.trigger.empty())
      words.insert(words.end(), {"--trigger", options_.trigger});
    for (auto& [name, value] : options_.start.parameters())
      words.insert(words.end(), {"-p", name + '=' + value});
    return shell_quoted(words);
  }

  const proto::Flow* find_flow(const std::string& name) const {
    for (auto& x : flows_.flows())
      if (x.definition().flow().name() == name)
        return &x.definition().flow();
    return nullptr;
  }

  cli_result<> read_flows() {
    proto::Request request;
    request.mutable_flows()->add_names(flow_);
    auto reply = COPPICE_TRY(ctx_.ask(std::move(request)));
    flows_ = std::move(*reply.mutable_flows());
    if (find_flow(flow_) == nullptr)
      return fail(exit_code::refused, "there is no flow " + quote(flow_)
                                        + "; 'coppice flow list' liststhem");
    return ok();
  }

  cli_result<> read_trigger() {
    std::vector<proto::Trigger> starters;
    std::string after;
    do {
      proto::Request request;
      request.mutable_triggers()->set_after(after);
      auto reply = COPPICE_TRY(ctx_.ask(std::move(request)));
      for (auto& x : reply.triggers().triggers())
        if (auto trigger = trigger_in(x.definition()); trigger.flow() == flow_)
          starters.push_back(std::move(trigger));
      after = reply.triggers().next();
    } while (!after.empty());
    auto chosen = choose_trigger(flow_, starters, options_.trigger);
    if (!chosen)
      return fail(exit_code::usage, chosen.error().message);
    followed_ = std::move(chosen.value());
    return ok();
  }

  cli_result<> read_schedule() {
    auto& trigger = followed_.trigger;
    proto::TriggersReply calendars;
    if (!trigger.schedule().except().empty())
      calendars = COPPICE_TRY(ask_trigger(ctx_, trigger.name()));
    auto times = schedule_in(calendars, trigger.schedule());
    if (!times)
      return fail(exit_code::refused, times.error().message);
    times_ = std::move(times.value());
    return ok();
  }

  cli_result<> read_date_range() {
    auto& zone = times_.zone();
    auto begin = zone.parse(options_.from, rounding::up);
    auto end = zone.parse(options_.to, rounding::down);
    if (!begin || !end)
      return fail(exit_code::usage, begin ? "--to: " + end.error().message
                                          : "--from: " + begin.error().message);
    if (end.value() < zone.parse(options_.from, rounding::down).value())
      return fail(exit_code::usage, "--to is before --from");
    // Without a time, include all of the last day. Include nothing in the
    // future.
    auto local = zone.to_local(end.value());
    auto has_time = options_.to.find(':') != std::string::npos
                    && local % seconds_per_day != 0;
    auto last
      = has_time ? end.value() : zone.from_local(local + seconds_per_day) - 1;
    if (auto next = times_.next(now_ms() / 1'000); next && *next <= last)
      ctx_.complain("times in the future are skipped");
    request_ = {options_.start.parameters(), begin.value(),
                std::min(last, now_ms() / 1'000), options_.again};
    return ok();
  }

  cli_result<> read_runs(backfill_plan& plan) {
    for (auto& keys : plan.key_ranges()) {
      auto runs = COPPICE_TRY(fetch_keyed_runs(ctx_, flow_, keys));
      for (auto& x : runs)
        if (auto okay = plan.add(x); !okay)
          return fail(exit_code::refused, okay.error().message);
    }
    return ok();
  }

  /// Prints how many runs will start, and which trigger's schedule they follow.
  cli_result<> announce(const backfill_plan& plan) {
    if (auto start = plan.start(request_.first); !start)
      return fail(exit_code::refused, start.error().message);
    size_t fresh = 0;
    size_t earlier = 0;
    plan.for_each_step([&](const backfill_step& x) {
      ++(x.earlier ? earlier : fresh);
      return true;
    });
    auto& name = followed_.trigger.name();
    ctx_.complain(std::to_string(fresh) + (fresh == 1 ? " run" : " runs")
                  + " to start, " + std::to_string(earlier)
                  + " started before; "
                  + (followed_.is_synthetic ? "one a day, as no trigger has a "
                                              "schedule for the flow"
                                            : "following the trigger " + name));
    if (options_.trigger.empty())
      for (auto& other : followed_.others)
        ctx_.complain("the trigger " + other
                      + " starts the flow, too; use --trigger to follow its "
                        "schedule instead");
    if (is_for_nodes(followed_.trigger))
      ctx_.complain("nodes start " + name
                    + " themselves; the backfill ignores their runs, and "
                      "starts one run per scheduled time, on any node");
    return ok();
  }

  context& ctx_;

  const backfill_options& options_;

  const std::string& flow_;

  /// The flow, and those that its jobs run.
  proto::FlowsReply flows_;

  /// The trigger whose schedule the backfill uses.
  followed_trigger followed_;

  schedule times_;

  backfill_request request_;
};

} // namespace

result<> read_parameters(const arguments& args, proto::StartFlowRequest& out) {
  for (auto& text : args.texts("parameter")) {
    auto sign = text.find('=');
    if (sign == std::string::npos || sign == 0)
      return usage_error("-p: " + quote(text) + " is not NAME=VALUE");
    if (!is_valid_utf8(text))
      return usage_error("-p: " + quote(text) + " is not valid UTF-8");
    (*out.mutable_parameters())[text.substr(0, sign)] = text.substr(sign + 1);
  }
  return ok();
}

result<action> prepare_backfill(const arguments& args) {
  backfill_options options;
  options.start.set_name(args.words[1]);
  COPPICE_TRY(read_parameters(args, options.start));
  for (auto* option : {"from", "to"})
    if (!args.has(option))
      return usage_error(std::string{"--"} + option
                         + " is missing: a day, such as 2026-11-20");
  auto parallel = COPPICE_TRY(args.number("parallel", 1, 1, 1'000));
  options.trigger = args.text("trigger");
  options.from = args.text("from");
  options.to = args.text("to");
  options.parallel = static_cast<size_t>(parallel);
  options.again = args.has("again");
  options.cancel = args.has("cancel");
  options.json = args.has("json");
  if (options.cancel && options.again)
    return usage_error("--cancel and --again contradict each other");
  return action{
    [options](context& ctx) { return backfill{ctx, options}.run(); }};
}

} // namespace coppice
