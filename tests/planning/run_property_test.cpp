// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Rules that hold for any flow, whatever happens to its runs.

#include "planning/runs/run_planner.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "tests/planning/run_fixture.hpp"
#include "tests/storage/run_laws.hpp"
#include "tests/storage/table_laws.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

using namespace coppice;
using test::demand;

namespace {

/// Runs a random flow in a random order.
class world : public test::run_fixture {
public:
  /// @param flow_seed Selects the flow, and how its jobs end.
  /// @param seed Selects the order of events.
  world(uint32_t flow_seed, uint32_t seed)
    : shape_(flow_seed),
      rng_(seed),
      outcome_seed_(flow_seed) {
    inner_ = random_flow("p/inner", 1 + shape_() % 4, false);
    outer_ = random_flow("p/f", 1 + shape_() % 10, true);
    auto tiny = [this] { return std::array<size_t, 3>{1, 2, 7}[below(3)]; };
    limits.batch = {tiny(), 40 * tiny()};
    limits.window = {tiny(), 100 * tiny()};
    change_leader();
    run_ = start(outer_, {inner_});
  }

  /// Takes steps until the run has ended.
  void finish_all() {
    for (auto i = 0; i < 20'000 && !is_over(); ++i)
      step();
    demand(is_over(), "a run ends");
    check_end();
  }

  /// Does the same, but with interference by users and faults for a while.
  void finish_disturbed() {
    for (auto i = 0; i < 400; ++i) {
      if (below(8) == 0)
        disturb();
      step();
    }
    calm_down();
    finish_all();
  }

  void retry_all() {
    proto::Command x;
    *x.mutable_retry()->add_ids() = run_;
    run(x);
  }

  bool has_failed() const {
    return state(run_) == proto::FAILED;
  }

  /// Makes all later tasks succeed.
  void heal() {
    healed_ = true;
  }

  /// Returns the attempts of each job of the run itself.
  std::vector<uint32_t> attempts() const {
    std::vector<uint32_t> out;
    for (auto i = 0; i < outer_.jobs_size(); ++i)
      out.push_back(aut.row(job(run_, static_cast<uint32_t>(i))).attempt());
    return out;
  }

  /// Returns the predecessors of each job, by place.
  std::vector<std::vector<uint32_t>> befores() const {
    std::vector<std::vector<uint32_t>> out;
    for (auto& x : test::unwrap(order_jobs(outer_)).jobs) {
      out.push_back(x.after);
      for (uint32_t i = 0; i < x.leading; ++i)
        out.back().push_back(i);
    }
    return out;
  }

  proto::TaskRow row_of(uint32_t place) const {
    return aut.row(job(run_, place));
  }

private:
  uint32_t below(uint32_t n) {
    return static_cast<uint32_t>(rng_() % n);
  }

  proto::Flow random_flow(const std::string& name, size_t n, bool may_nest) {
    proto::Flow x;
    x.set_name(name);
    auto leading = 1 + shape_() % (2 * n);
    for (size_t i = 0; i < n; ++i) {
      std::vector<std::string> after;
      if (i >= leading)
        after.emplace_back("*");
      for (size_t j = 0; j < i; ++j)
        if (shape_() % 3 == 0)
          after.push_back("j" + std::to_string(j));
      auto& added = add(x, "j" + std::to_string(i), after);
      if (!after.empty())
        added.set_run_if(static_cast<proto::RunIf>(
          shape_() % 2 == 0 ? 0 : shape_() % proto::RunIf_ARRAYSIZE));
      if (shape_() % 6 == 0)
        added.add_when(shape_() % 2 == 0 ? "1 == 1" : "1 == 2");
      if (shape_() % 8 == 0)
        added.set_may_fail(true);
      if (shape_() % 10 == 0)
        added.set_approve(true);
      if (may_nest && shape_() % 5 == 0) {
        added.clear_task();
        added.set_flow("p/inner");
      } else if (shape_() % 5 == 0) {
        added.set_split(std::to_string(shape_() % 4));
        added.mutable_task()->mutable_split()->set_max_failed(
          std::to_string(shape_() % 2));
      }
    }
    return x;
  }

  template <class F>
  void for_all(F fun) const {
    aut.read([&](const table_view& view) {
      for_each_task(view, {}, 0, [&](const task_id& id, auto& row) {
        fun(id, row);
        return true;
      });
      return 0;
    });
  }

  bool is_over() const {
    return has_ended(state(run_));
  }

  /// The outcome of a task depends on its place, not on the time.
  proto::TaskState outcome_of(task_id id) const {
    auto hash = outcome_seed_;
    aut.read([&](const table_view& view) {
      auto row = get_task(view, id);
      while (auto above = get_parent(view, id, *row)) {
        auto parent = job_of(id, *row);
        hash = hash * 31
               + static_cast<uint32_t>(
                 id.sequence - parts_of(parent, *above).first.sequence);
        id = parent;
        row = std::move(above);
      }
      return 0;
    });
    std::minstd_rand own{hash};
    own.discard(3);
    return !healed_ && own() % 4 == 0 ? proto::FAILED : proto::SUCCEEDED;
  }

  /// Checks that rows with parts count them, and that the list of runs contains
  /// the live ones.
  void check_counts() const {
    test::table_laws{}.look_at_bookings(aut);
    aut.read([&](const table_view& view) {
      test::check_run_laws(view);
      std::map<task_id, proto::TaskRow> rows;
      for_each_task(view, {}, 0, [&](const task_id& id, auto& row) {
        rows.emplace(id, row);
        return true;
      });
      for (auto& [id, row] : rows) {
        if (!row.has_job())
          continue;
        std::map<proto::TaskState, uint32_t> found;
        auto parts = parts_of(id, row);
        for (uint32_t i = 0; i < parts.count; ++i)
          if (auto part = rows.find(parts.at(i)); part != rows.end())
            ++found[part->second.state()];
        demand(found[proto::WAITING] == row.job().waiting(), "those that wait");
        demand(found[proto::LEASED] == row.job().leased(), "those that run");
        demand(found[proto::SUCCEEDED] == row.job().succeeded(),
               "those that succeeded");
        auto listed
          = get_listed(view, task_list::runs,
                       {id.product, id.binding, id.sequence - 1}, id, 1);
        auto is_live = row.job().flow() && row.state() == proto::LEASED;
        demand(listed.empty() != is_live, "a live run is in its list");
      }
      return 0;
    });
  }

  /// Takes a random step that happens without users or faults.
  void step() {
    if (below(8) == 0)
      check_counts();
    aut.now_ms += below(2'000);
    if (below(2) == 0)
      unanswered_.push_back(next_plan());
    if (!unanswered_.empty() && below(3) > 0)
      answer_oldest();
    std::vector<task_id> queued;
    std::vector<task_id> leased;
    std::vector<task_id> asks;
    for_all([&](const task_id& id, const proto::TaskRow& row) {
      if (row.state() == proto::WAITING && row.due_ms() == 0)
        queued.push_back(id);
      if (row.state() == proto::LEASED && !row.has_job())
        leased.push_back(id);
      if (row.reason() == proto::NEEDS_APPROVAL
          && row.state() == proto::WAITING)
        asks.push_back(id);
    });
    if (!queued.empty() && below(2) == 0)
      begin(queued[below(static_cast<uint32_t>(queued.size()))]);
    if (!leased.empty() && below(2) == 0) {
      auto id = leased[below(static_cast<uint32_t>(leased.size()))];
      auto stops = aut.row(test::machine::ref(id)).cancel_requested();
      finish(test::machine::ref(id), stops ? proto::CANCELLED : outcome_of(id));
    }
    if (!asks.empty() && below(4) == 0)
      resume(asks[below(static_cast<uint32_t>(asks.size()))]);
    wake();
  }

  void answer_oldest() {
    if (below(5) == 0)
      reject(unanswered_.front());
    else
      carry_out(unanswered_.front());
    unanswered_.pop_front();
  }

  void begin(const task_id& id) {
    demand(lease(test::machine::ref(id)), "what is queued can be leased");
    demand(spec_of(test::machine::ref(id)).text() == text_,
           "only the latest text runs");
    aut.read([&](const table_view& view) {
      auto at = id;
      auto row = get_task(view, at);
      while (auto above = get_parent(view, at, *row)) {
        demand(!above->paused(), "nothing of a paused run begins");
        demand(!has_ended(above->state()), "nothing of an ended run begins");
        at = job_of(at, *row);
        row = std::move(above);
      }
      return 0;
    });
  }

  void resume(const task_id& id) {
    proto::Command x;
    *x.mutable_hold()->add_ids() = test::machine::ref(id);
    x.mutable_hold()->set_resume(true);
    run(x);
  }

  void wake() {
    proto::Command x;
    aut.read([&](const table_view& view) {
      for (auto& due : get_due(view, aut.now_ms, 100))
        *x.mutable_wake()->add_ids() = test::machine::ref(due.id);
      return 0;
    });
    if (x.wake().ids_size() > 0)
      run(x);
  }

  /// Causes a random fault or an action of a user.
  void disturb() {
    std::vector<task_id> all;
    for_all([&](const task_id& id, auto&) { all.push_back(id); });
    auto one
      = test::machine::ref(all[below(static_cast<uint32_t>(all.size()))]);
    proto::Command x;
    switch (below(14)) {
      case 12:
        *x.mutable_retry()->add_ids() = one;
        x.mutable_retry()->set_fresh(true);
        break;
      case 13:
        *x.mutable_retry()->add_ids() = run_;
        *x.mutable_retry()->add_pieces() = one;
        x.mutable_retry()->set_how(below(2) == 0 ? proto::ONLY_THESE
                                                 : proto::AND_BEHIND);
        break;
      case 10:
        return renew();
      case 11:
        return cancel_all({test::machine::key(run_)}, proto::TOO_LATE);
      case 0:
        *x.mutable_cancel()->add_ids() = one;
        x.mutable_cancel()->set_now(below(4) == 0);
        break;
      case 1:
      case 2:
        *x.mutable_hold()->add_ids() = one;
        x.mutable_hold()->set_resume(below(2) == 0);
        break;
      case 3:
      case 4:
        *x.mutable_retry()->add_ids() = one;
        break;
      case 5:
      case 6:
        *x.mutable_retry()->add_ids() = below(3) == 0 ? one : run_;
        x.mutable_retry()->add_jobs(below(10));
        x.mutable_retry()->set_how(static_cast<proto::RetryHow>(below(3)));
        break;
      case 7:
        // The node restarts, and its attempts are retried.
        x.mutable_register_()->set_node("n1");
        x.mutable_register_()->set_incarnation(++incarnation_);
        x.mutable_register_()->add_kinds()->set_name("noop");
        break;
      case 8:
        late_ = aut.read([&](const table_view& view) {
          return run_planner{planner}.next(view);
        });
        return;
      default:
        unanswered_.clear();
        change_leader();
        return propose_late();
    }
    run(x);
  }

  /// Retries the run with other texts, and other numbers of pieces.
  void renew() {
    auto flows = std::vector{outer_, inner_};
    auto text = std::to_string(below(1'000));
    for (auto& flow : flows)
      for (auto& x : *flow.mutable_jobs()) {
        if (x.has_task())
          x.mutable_task()->set_text(text);
        if (x.has_task() && below(3) == 0)
          x.set_split(below(2) == 0 ? "" : std::to_string(below(6)));
      }
    proto::RetryLatestRequest told;
    told.add_reuse("*");
    auto planned = plan_latest(run_, flows, told);
    // A job with other pieces cannot be kept, so follow the advice.
    while (!planned && is_over() && told.jobs_size() < outer_.jobs_size()) {
      auto advice = planned.error().message;
      advice.erase(0, advice.find("--from ") + 7);
      told.add_jobs(advice.substr(0, advice.find(' ')));
      planned = plan_latest(run_, flows, told);
    }
    demand(static_cast<bool>(planned) == is_over(),
           "what has ended can be renewed");
    if (planned && apply_retry(planned.value()))
      text_ = text;
  }

  /// Applies a late proposal of a former leader.
  void propose_late() {
    proto::Command x;
    for (auto& turn : late_.turns) {
      proto::TaskSpec spec;
      demand(spec.ParseFromString(turn.spec), "a spec can be read");
      auto& item = *x.mutable_submit()->add_items();
      item = item_of(spec);
      item.set_spec(turn.spec);
      *item.mutable_turn() = turn.turn;
    }
    run(x);
    proto::Command ends;
    *ends.mutable_finish() = late_.ends;
    run(ends);
  }

  /// Resumes what users have paused.
  void calm_down() {
    for_all([&](const task_id& id, const proto::TaskRow& row) {
      if (row.paused())
        paused_.push_back(id);
    });
    for (auto& id : std::exchange(paused_, {}))
      resume(id);
  }

  /// Checks that each job has a row and has ended.
  void check_end() const {
    if (aut.row(run_).attempt() == 0)
      return; // It was cancelled before it began.
    for_all([&](const task_id& id, const proto::TaskRow& row) {
      demand(has_ended(row.state()),
             "all of a run has ended: " + to_string(id));
    });
    for (auto i = 0; i < outer_.jobs_size(); ++i)
      demand(has_ended(row_of(static_cast<uint32_t>(i)).state()),
             "each job of a run has a row");
  }

  std::minstd_rand shape_;
  std::minstd_rand rng_;
  uint32_t outcome_seed_;
  proto::Flow inner_;
  proto::Flow outer_;
  proto::TaskRef run_;
  uint64_t incarnation_ = 1;
  bool healed_ = false;
  /// Text of the tasks in the run's current definition.
  std::string text_;
  run_plan late_;
  std::deque<run_plan> unanswered_;
  std::vector<task_id> paused_;
};

} // namespace

CAF_TEST(the order in which jobs end makes no difference) {
  for (auto seed : test::slow_seeds(150)) {
    world first{seed, seed};
    first.finish_all();
    world second{seed, seed + 1};
    second.finish_all();
    // Ids of pieces depend on the order, so only the run's jobs are compared.
    auto xs = first.attempts();
    auto ys = second.attempts();
    demand(xs == ys, "seed " + std::to_string(seed) + ": the same jobs run");
    for (uint32_t i = 0; i < xs.size(); ++i) {
      auto x = first.row_of(i);
      auto y = second.row_of(i);
      demand(x.state() == y.state() && x.reason() == y.reason(),
             "seed " + std::to_string(seed) + ": job " + std::to_string(i)
               + " ends in the same way, not " + proto::Reason_Name(x.reason())
               + " and " + proto::Reason_Name(y.reason()));
    }
  }
}

CAF_TEST(a run ends whatever people and faults do) {
  for (auto seed : test::slow_seeds(300)) {
    try {
      world{seed, seed}.finish_disturbed();
    } catch (const std::exception& x) {
      CAF_FAIL("seed " << seed << ": " << x.what());
    }
  }
}

CAF_TEST(a retry runs what is not up to date and nothing else) {
  for (auto seed : test::slow_seeds(150)) {
    world x{seed, seed};
    x.finish_all();
    if (!x.has_failed())
      continue;
    auto before = x.attempts();
    // As in make: everything that did not end well, and what depends on it.
    std::set<uint32_t> old;
    auto befores = x.befores();
    for (uint32_t i = 0; i < befores.size(); ++i) {
      auto row = x.row_of(i);
      auto is_well
        = row.state() == proto::SUCCEEDED || row.reason() == proto::NOT_NEEDED;
      if (!is_well
          || std::any_of(befores[i].begin(), befores[i].end(),
                         [&](auto j) { return old.contains(j); }))
        old.insert(i);
    }
    x.heal();
    x.retry_all();
    x.finish_all();
    auto after = x.attempts();
    for (uint32_t i = 0; i < after.size(); ++i)
      if (!old.contains(i))
        demand(after[i] == before[i],
               "seed " + std::to_string(seed) + ": what is up to date stays");
  }
}
