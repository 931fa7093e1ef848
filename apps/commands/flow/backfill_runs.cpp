// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/backfill_runs.hpp"

#include "apps/cli/ctrl_c.hpp"
#include "apps/commands/task/cancel.hpp"
#include "apps/commands/task/watch.hpp"
#include "apps/render/text.hpp"
#include "runtime/access/trust_concerns.hpp"
#include "runtime/task/task_state.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

namespace coppice {

namespace {

/// Interval between polls of the runs in progress. A poll returns early if all
/// of them end.
constexpr uint32_t run_poll_interval_ms = 500;

/// Returns whether a run has ended or has been removed from the history.
bool is_settled_run(const keyed_run& x) {
  return x.forgotten() || has_ended(x.summary().state());
}

class backfill_runner {
public:
  backfill_runner(context& ctx, const backfill_plan& plan,
                  const backfill_run_options& options)
    : ctx_(ctx),
      plan_(plan),
      options_(options) {
    // nop
  }

  exit_code run() {
    const deferred_ctrl_c ctrl_c{"\n"};
    cli_result<> okay = ok();
    plan_.for_each_step([&](backfill_step x) {
      okay = take_and_wait(std::move(x));
      return okay.has_value();
    });
    if (okay)
      okay = wait_for(0);
    if (okay)
      return print_totals();
    report_open_runs();
    return okay.error();
  }

private:
  /// The run for one scheduled time, *due*.
  struct tracked_run {
    int64_t due = 0;
    keyed_run run;
    /// The run was started before this backfill.
    bool is_earlier = false;
  };

  /// Takes a step, and waits until another run may start.
  cli_result<> take_and_wait(backfill_step x) {
    COPPICE_TRY(check_interrupt());
    COPPICE_TRY(take(std::move(x)));
    return wait_for(options_.parallel - 1);
  }

  /// After Ctrl-C the backfill ends early, but without an error.
  static cli_result<> check_interrupt() {
    if (deferred_ctrl_c::was_pressed())
      return exit_code::success;
    return ok();
  }

  /// Starts the run for a step, or tracks the run that already exists for it.
  cli_result<> take(backfill_step x) {
    if (x.earlier)
      return adopt(x.due, *x.earlier);
    auto start = plan_.start(x.due);
    if (!start)
      return refuse(start.error());
    keyed_run run;
    run.set_key(start.value().idempotency_key());
    proto::Request request;
    *request.mutable_start_flow() = std::move(start.value());
    auto item = COPPICE_TRY(start_task(ctx_, std::move(request)));
    run.set_id(item.id());
    if (!item.duplicate()) {
      open_[item.id()] = {x.due, std::move(run), false};
      return ok();
    }
    // The trigger or another backfill started this run after the plan was made.
    COPPICE_TRY(look_up(run));
    auto earlier = plan_.compare(run, x.due);
    return earlier ? adopt(x.due, earlier.value()) : refuse(earlier.error());
  }

  cli_result<> adopt(int64_t due, const earlier_run& x) {
    tracked_run tracked{due, x.run, true};
    if (!x.other_parameter.empty()) {
      print(tracked,
            "ran before with another value of " + quote(x.other_parameter));
      ++different_;
    } else if (is_settled_run(x.run)) {
      settle(tracked);
    } else {
      open_[x.run.id()] = std::move(tracked);
    }
    return ok();
  }

  /// Updates *x* with the run that the cluster has under its idempotency key,
  /// if any.
  cli_result<> look_up(keyed_run& x) {
    proto::KeyRange keys;
    keys.set_first(x.key());
    keys.set_end(x.key() + ' ');
    auto found
      = COPPICE_TRY(fetch_keyed_runs(ctx_, options_.flow, std::move(keys)));
    if (!found.empty())
      x = std::move(found.front());
    return ok();
  }

  /// Waits until at most *max_open* runs are in progress.
  cli_result<> wait_for(size_t max_open) {
    for (uint32_t wait_ms = 0; open_.size() > max_open;
         wait_ms = run_poll_interval_ms) {
      COPPICE_TRY(check_interrupt());
      proto::Request request;
      request.mutable_get()->set_wait_ms(wait_ms);
      for (auto& [id, what] : open_)
        request.mutable_get()->add_ids(id);
      auto ids = request.get().ids();
      auto reply = COPPICE_TRY(ctx_.ask(std::move(request)));
      for (auto i = 0; i < std::min(ids.size(), reply.get().items_size()); ++i)
        COPPICE_TRY(update(ids[i], reply.get().items(i)));
    }
    return ok();
  }

  cli_result<> update(const std::string& id, const proto::GetReply::Item& x) {
    auto& run = open_[id].run;
    if (x.has_error()) {
      // The run was removed from the history since the last poll.
      run.clear_summary();
      run.set_forgotten(true);
      COPPICE_TRY(look_up(run));
    } else {
      run.mutable_summary()->set_state(x.task().state());
    }
    if (is_settled_run(run))
      settle(open_.extract(id).mapped());
    return ok();
  }

  /// Prints and counts the outcome of a finished run.
  void settle(const tracked_run& x) {
    if (!x.run.has_summary()) {
      print(x,
            x.is_earlier ? "ran before, outcome unknown" : "outcome unknown");
      ++unknown_;
      ++(x.is_earlier ? ran_before_ : failed_);
      return;
    }
    auto state = x.run.summary().state();
    print(x, std::string{state_name(state)} + (x.is_earlier ? " before" : ""));
    ++(state != proto::SUCCEEDED ? failed_
       : x.is_earlier            ? ran_before_
                                 : succeeded_);
  }

  void print(const tracked_run& x, const std::string& outcome) {
    ctx_.out << show_time(plan_.zone(), x.due) << "  " << x.run.id() << "  "
             << outcome << std::endl;
  }

  /// Prints the runs that continue although the backfill ends early.
  void report_open_runs() {
    ctx_.out.flush();
    if (open_.empty())
      return;
    std::vector<std::string> ids;
    for (auto& [id, what] : open_)
      ids.push_back(id);
    ctx_.complain("no more runs will start, but these runs continue: "
                  + some_names(ids));
    ctx_.complain("to cancel them: " + options_.cancel_command);
  }

  exit_code refuse(const error& why) {
    ctx_.complain(why.message);
    return exit_code::refused;
  }

  exit_code print_totals() {
    auto bad = failed_ + different_;
    ctx_.out << succeeded_ << " succeeded, " << bad << " did not, "
             << ran_before_ << " had run before\n";
    if (succeeded_ + ran_before_ + bad == 0)
      ctx_.complain("the flow has no scheduled time in this date range");
    if (unknown_ > 0)
      ctx_.complain(std::to_string(unknown_)
                    + " may have failed or had other parameters: that was not "
                      "recorded when they left the history; --again repeats "
                      "all of these days");
    if (different_ > 0)
      ctx_.complain(std::to_string(different_)
                    + " had run with other parameters and did not run now; "
                      "--again runs all of these days with the new ones");
    if (failed_ > 0)
      ctx_.complain("'coppice retry RUN' retries a failed run while it is in "
                    "the history, and --again repeats all of these days");
    return bad == 0 ? exit_code::success : exit_code::work_failed;
  }

  context& ctx_;

  const backfill_plan& plan_;

  const backfill_run_options& options_;

  /// Runs in progress, by id.
  std::map<std::string, tracked_run> open_;

  size_t succeeded_ = 0;
  /// Runs from before this backfill that succeeded or whose outcome is unknown.
  size_t ran_before_ = 0;
  size_t failed_ = 0;
  /// Earlier runs that had different parameters.
  size_t different_ = 0;

  /// Runs with an unknown outcome; also counted in `ran_before_` or `failed_`.
  size_t unknown_ = 0;
};

} // namespace

cli_result<std::vector<keyed_run>>
fetch_keyed_runs(context& ctx, const std::string& flow, proto::KeyRange keys) {
  std::vector<keyed_run> out;
  while (!keys.first().empty()) {
    proto::Request request;
    request.mutable_list()->set_product(product_of_flow(flow));
    *request.mutable_list()->mutable_keys() = keys;
    auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
    auto& page = reply.list().keyed();
    out.insert(out.end(), page.runs().begin(), page.runs().end());
    keys.set_first(page.next());
  }
  return out;
}

exit_code cancel_backfill(context& ctx, const backfill_plan& plan, bool json) {
  std::vector<std::string> ids;
  std::vector<std::string> others;
  plan.for_each_step([&](const backfill_step& x) {
    if (x.earlier && !is_settled_run(x.earlier->run))
      (x.earlier->other_parameter.empty() ? ids : others)
        .push_back(x.earlier->run.id());
    return true;
  });
  if (!others.empty())
    ctx.complain("these runs have other parameters, and are not cancelled: "
                 + some_names(others));
  else if (ids.empty())
    ctx.complain("there are no unfinished runs in this date range");
  return cancel_tasks(ctx, ids, json);
}

exit_code run_backfill(context& ctx, const backfill_plan& plan,
                       const backfill_run_options& options) {
  return backfill_runner{ctx, plan, options}.run();
}

} // namespace coppice
