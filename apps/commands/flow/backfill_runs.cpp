// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/backfill_runs.hpp"

#include "apps/cli/ctrl_c.hpp"
#include "apps/commands/task/cancel.hpp"
#include "apps/commands/task/watch.hpp"
#include "apps/render/text.hpp"
#include "runtime/access/trust_concerns.hpp"
#include "runtime/spec/idempotency_key.hpp"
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
    auto okay = true;
    plan_.for_each_step([&](backfill_step x) {
      okay = !deferred_ctrl_c::was_pressed() && take(std::move(x))
             && wait_for(options_.parallel - 1);
      return okay;
    });
    if (okay && wait_for(0))
      return print_totals();
    report_open_runs();
    return code_;
  }

private:
  /// The run for one scheduled time, *due*.
  struct tracked_run {
    int64_t due = 0;
    keyed_run run;
    /// The run was started before this backfill.
    bool is_earlier = false;
  };

  /// Starts the run for a step, or tracks the run that already exists for it.
  bool take(backfill_step x) {
    if (x.earlier)
      return adopt(x.due, *x.earlier);
    auto start = plan_.start(x.due);
    if (!start)
      return refuse(start.error());
    if (options_.has_random_keys)
      start.value().set_idempotency_key(make_idempotency_key());
    keyed_run run;
    run.set_key(start.value().idempotency_key());
    proto::Request request;
    *request.mutable_start_flow() = std::move(start.value());
    proto::SubmitReply::Item item;
    if (!start_task(ctx_, std::move(request), item, code_))
      return false;
    run.set_id(item.id());
    if (!item.duplicate()) {
      open_[item.id()] = {x.due, std::move(run), false};
      return true;
    }
    // The trigger or another backfill started this run after the plan was made.
    if (!look_up(run))
      return false;
    auto earlier = plan_.compare(run, x.due);
    return earlier ? adopt(x.due, earlier.value()) : refuse(earlier.error());
  }

  bool adopt(int64_t due, const earlier_run& x) {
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
    return true;
  }

  /// Updates *x* with the run that the cluster has under its idempotency key,
  /// if any.
  bool look_up(keyed_run& x) {
    proto::KeyRange keys;
    keys.set_first(x.key());
    keys.set_end(x.key() + ' ');
    std::optional<std::vector<keyed_run>> found;
    if (!fetch_keyed_runs(ctx_, options_.flow, std::move(keys), found, code_))
      return false;
    if (found && !found->empty())
      x = std::move(found->front());
    return true;
  }

  /// Waits until at most *max_open* runs are in progress.
  bool wait_for(size_t max_open) {
    for (uint32_t wait_ms = 0; open_.size() > max_open;
         wait_ms = run_poll_interval_ms) {
      if (deferred_ctrl_c::was_pressed())
        return false;
      proto::Request request;
      request.mutable_get()->set_wait_ms(wait_ms);
      for (auto& [id, what] : open_)
        request.mutable_get()->add_ids(id);
      auto ids = request.get().ids();
      proto::Reply reply;
      if (!ctx_.ask(std::move(request), reply, code_))
        return false;
      for (auto i = 0; i < std::min(ids.size(), reply.get().items_size()); ++i)
        if (!update(ids[i], reply.get().items(i)))
          return false;
    }
    return true;
  }

  bool update(const std::string& id, const proto::GetReply::Item& x) {
    auto& run = open_[id].run;
    if (x.has_error()) {
      // The run was removed from the history since the last poll.
      run.clear_summary();
      run.set_forgotten(true);
      if (!look_up(run))
        return false;
    } else {
      run.mutable_summary()->set_state(x.task().state());
    }
    if (is_settled_run(run))
      settle(open_.extract(id).mapped());
    return true;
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

  bool refuse(const error& why) {
    ctx_.complain(why.message);
    code_ = exit_code::refused;
    return false;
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

  exit_code code_ = exit_code::success;
};

} // namespace

bool fetch_keyed_runs(context& ctx, const std::string& flow,
                      proto::KeyRange keys,
                      std::optional<std::vector<keyed_run>>& out,
                      exit_code& code) {
  out.emplace();
  while (!keys.first().empty()) {
    proto::Request request;
    request.mutable_list()->set_product(product_of_flow(flow));
    *request.mutable_list()->mutable_keys() = keys;
    proto::Reply reply;
    if (!ctx.ask(std::move(request), reply, code))
      return false;
    if (!reply.list().has_keyed()) {
      out.reset();
      break;
    }
    auto& page = reply.list().keyed();
    out->insert(out->end(), page.runs().begin(), page.runs().end());
    keys.set_first(page.next());
  }
  return true;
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
