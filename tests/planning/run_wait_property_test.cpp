// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests the invariants of runs that queue behind a flow's concurrency limit,
// under random user actions, timeouts and leader changes.

#include "storage/old_formats.hpp"
#include "tests/planning/run_fixture.hpp"
#include "tests/storage/run_laws.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <array>
#include <deque>
#include <random>
#include <string>
#include <vector>

using namespace coppice;
using test::demand;

namespace {

/// Starts runs of one flow, manually and by a trigger, and randomly cancels,
/// pauses and retries them.
class competing_runs : public test::run_fixture {
public:
  explicit competing_runs(uint32_t seed)
    : run_fixture(std::array{lasting_changes_format, oldest_served_format,
                             tables_format}[seed % 3]),
      rng_(seed) {
    flow_.set_runs(1 + below(2));
    flow_.set_attempts(1 + below(2));
    flow_.mutable_timeout()->set_seconds(30);
    add(flow_, "work");
    add(flow_, "clean", {"work"}).set_run_if(proto::ALWAYS);
    overlap_ = static_cast<proto::Overlap>(below(proto::Overlap_ARRAYSIZE));
    within_s_ = int64_t{5} * below(2);
    limits.batch.items = 1 + below(4);
    change_leader();
  }

  /// Runs random actions, then checks that every run ends.
  void play() {
    for (auto i = 0; i < 300; ++i) {
      if (i == 150 && aut.format() < tables_format)
        aut.raise_format(tables_format);
      if (below(3) == 0)
        random_action();
      step();
    }
    apply_pending_plans();
    check_nobody_is_stranded();
    for (auto& id : runs_)
      if (aut.row(id).paused())
        hold(id, true);
    for (auto i = 0; i < 5'000 && !are_all_over(); ++i)
      step();
    demand(are_all_over(), "all runs end");
  }

private:
  /// Returns a random number below *n*.
  uint32_t below(size_t n) {
    return static_cast<uint32_t>(rng_() % n);
  }

  bool are_all_over() const {
    return std::ranges::all_of(runs_,
                               [&](auto& id) { return has_ended(state(id)); });
  }

  void step() {
    aut.now_ms += below(1'000);
    if (below(10) == 0)
      check_clocks();
    else if (below(3) == 0)
      tick();
    if (below(2) == 0)
      unanswered_.push_back(next_plan());
    while (!unanswered_.empty() && below(3) > 0) {
      if (below(6) == 0)
        reject(unanswered_.front());
      else
        carry_out(unanswered_.front());
      unanswered_.pop_front();
    }
    for (auto& id : runs_)
      advance(job(id, below(2)));
    check_limit();
  }

  void advance(const proto::TaskRef& id) {
    auto row = aut.row(id);
    if (row.state() == proto::WAITING && below(3) == 0)
      lease(id);
    else if (row.state() == proto::LEASED)
      finish(id, below(4) == 0 ? proto::FAILED : proto::SUCCEEDED);
  }

  /// Ticks, and checks that no queued run times out.
  void check_clocks() {
    std::vector<proto::TaskRef> waiting;
    settle_answers();
    for (auto& id : runs_)
      if (is_queued(id) && !aut.row(id).cancel_requested())
        waiting.push_back(id);
    tick();
    for (auto& id : waiting)
      demand(!aut.row(id).cancel_requested(), "no queued run times out");
  }

  /// Checks that no more runs are active than the flow allows.
  void check_limit() const {
    auto active = std::ranges::count_if(runs_, [&](auto& id) {
      auto row = aut.row(id);
      return row.job().waiting() + row.job().leased() > 0;
    });
    demand(active <= flow_.runs(), "the limit holds, also for cleaning up");
    aut.read([](const table_view& view) {
      test::check_run_laws(view);
      return 0;
    });
  }

  void random_action() {
    proto::Command x;
    auto what = runs_.empty() ? 0 : below(9);
    auto one = runs_.empty() ? proto::TaskRef{} : runs_[below(runs_.size())];
    if (what < 2 && runs_.size() < 8) {
      auto spec = fired(flow_, overlap_, within_s_);
      if (below(3) == 0)
        spec.mutable_flow()->clear_trigger();
      *x.mutable_submit()->add_items() = item_of(spec);
      return runs_.push_back(run(x).submit().items(0).id());
    }
    if (what == 2) {
      unanswered_.clear();
      return change_leader();
    }
    if (what == 3) {
      if (auto planned = plan_latest(one, {flow_}))
        apply_retry(planned.value());
      return;
    }
    if (what == 4) {
      *x.mutable_cancel()->add_ids() = one;
    } else if (what < 7) {
      *x.mutable_hold()->add_ids() = one;
      x.mutable_hold()->set_resume(below(2) == 0);
    } else {
      *x.mutable_retry()->add_ids() = one;
      if (what == 8)
        x.mutable_retry()->add_jobs(0);
      x.mutable_retry()->set_how(static_cast<proto::RetryHow>(below(3)));
    }
    run(x);
  }

  /// Carries out all pending plans, and lets the cluster settle.
  void settle_answers() {
    for (; !unanswered_.empty(); unanswered_.pop_front())
      carry_out(unanswered_.front());
    settle();
  }

  void apply_pending_plans() {
    settle_answers();
    pass(0);
  }

  /// Checks that an unpaused run is queued only while another run is active.
  void check_nobody_is_stranded() const {
    auto is_any_queued = false;
    auto is_any_active = false;
    for (auto& id : runs_) {
      is_any_queued |= is_queued(id) && !aut.row(id).paused();
      is_any_active |= !is_queued(id) && !has_ended(state(id));
    }
    demand(is_any_active || !is_any_queued, "no run waits for nothing");
  }

  std::minstd_rand rng_;
  proto::Flow flow_ = flow();
  proto::Overlap overlap_ = proto::OVERLAP_ALLOW;
  /// The deadline for a run to start, in seconds; 0 for none.
  int64_t within_s_ = 0;
  std::vector<proto::TaskRef> runs_;
  std::deque<run_plan> unanswered_;
};

} // namespace

CAF_TEST(runs keep to their limit and all get their turn) {
  for (auto seed : test::slow_seeds(100)) {
    try {
      competing_runs{seed}.play();
    } catch (const std::exception& x) {
      CAF_FAIL("seed " << seed << ": " << x.what());
    }
  }
}
