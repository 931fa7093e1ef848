// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Triggers while leaders are killed, submits get lost or arrive late, and users
// set clocks. Each time starts one run, or is missed.

#include "planning/triggers/trigger_planner.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/trigger_answers.hpp"
#include "tests/planning/run_fixture.hpp"
#include "tests/support/seeds.hpp"
#include "tests/support/tiny_batch.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

constexpr int64_t begin_s = 1'750'000'000;

constexpr int64_t minute = 60;

constexpr int64_t hour = 3'600;

/// The cluster group, one shard, and leaders that come and go.
class world {
public:
  explicit world(uint32_t seed) : random_(seed), limit_(tiny_batch(seed)) {
    for (auto& x : make_triggers())
      define(x);
  }

  void run(int steps) {
    for (auto i = 0; i < steps; ++i) {
      if (chance(5))
        set_clock(pick(-6, 6) * hour);
      now_ += chance(10) ? pick(1, 5) * hour : pick(1, 90);
      work();
    }
    // In the end, everything goes well for a while.
    is_calm_ = true;
    skew_ = 0;
    for (auto i = 0; i < 10; ++i) {
      now_ += minute;
      work();
    }
  }

  void check() {
    auto runs = runs_by_trigger();
    for (auto& trigger : triggers_)
      check(trigger, runs[trigger.name()]);
  }

private:
  using run_times = std::map<int64_t, proto::TaskRef>;

  // -- what happens -----------------------------------------------------------

  int64_t pick(int64_t least, int64_t most) {
    return std::uniform_int_distribution<int64_t>{least, most}(random_);
  }

  bool chance(int percent) {
    return pick(1, 100) <= percent;
  }

  void set_clock(int64_t ahead) {
    skew_ = ahead;
    was_ahead_ |= ahead > 0;
  }

  std::vector<proto::Trigger> make_triggers() {
    std::vector<proto::Trigger> out(4);
    for (size_t i = 0; i < out.size(); ++i) {
      auto& x = out[i];
      x.set_name("p/t" + std::to_string(i));
      x.mutable_task()->set_kind("noop");
      auto& rules = *x.mutable_schedule();
      if (i == 0)
        rules.mutable_every()->set_seconds(pick(1, 20) * minute);
      else
        rules.add_cron(std::to_string(pick(0, 59)) + " */"
                       + std::to_string(pick(1, 5)) + " * * *");
      rules.set_zone(chance(50) ? "Europe/Berlin" : "");
      rules.set_missed(static_cast<proto::Missed>(pick(0, 2)));
      rules.mutable_jitter()->set_seconds(chance(50) ? pick(0, 600) : 0);
    }
    return out;
  }

  void define(const proto::Trigger& x) {
    triggers_.push_back(x);
    proto::Command command;
    *command.mutable_definition()->add_put_triggers() = x;
    cluster_.date_ms = begin_s * 1'000;
    demand(!cluster_.run(command).definition().has_error(), "it is defined");
  }

  /// Lets the leader, or a new one, start what is due.
  void work() {
    auto clock = now_ + skew_;
    if (!is_calm_ && chance(20))
      leader_ = trigger_planner{"a", limit_};
    leader_.observe(clock);
    while (!leader_.is_loaded())
      cluster_.read([&](const table_view& view) {
        leader_.load(view, clock);
        return 0;
      });
    while (leader_.wake() && *leader_.wake() <= clock) {
      auto plan = cluster_.read(
        [&](const table_view& view) { return leader_.next(view, clock); });
      store_records();
      demand(plan.runs.size() <= limit_.items, "a plan keeps its limit");
      for (auto& x : plan.runs)
        if (!try_run(x, clock))
          return; // It was killed in the middle.
    }
    if (is_calm_ || chance(70))
      record(clock);
  }

  /// Stores which times the leader has found to be missed.
  void store_records() {
    for (auto& all = leader_.records(); !all.empty(); all.pop()) {
      proto::Command command;
      *command.mutable_definition() = all.seal_first();
      demand(command.definition().put_firings().empty(),
             "all triggers can start");
      demand(!cluster_.run(command).definition().has_error(), "it is stored");
    }
  }

  /// @returns false if the leader was killed.
  bool try_run(const due_run& x, int64_t clock) {
    // A submit of an earlier leader may arrive late.
    if (!late_.empty() && chance(20))
      submit(std::exchange(late_, ""));
    if (!is_calm_ && chance(5)) {
      late_ = x.spec;
      leader_ = trigger_planner{"a", limit_};
      return false;
    }
    auto is_lost = !is_calm_ && chance(5);
    if (!is_lost || chance(50))
      submit(x.spec);
    leader_.settled(x, {is_lost ? run_fate::refused : run_fate::started},
                    clock);
    return true;
  }

  void submit(const std::string& spec) {
    proto::TaskSpec x;
    demand(x.ParseFromString(spec), "a spec can be read");
    proto::Command command;
    *command.mutable_submit()->add_items() = run_fixture::item_of(x);
    demand(!shard_.run(command).submit().items(0).has_error(),
           "a run is accepted, or known");
  }

  void record(int64_t clock) {
    proto::Command command;
    *command.mutable_definition() = leader_.progress(clock).value();
    cluster_.run(command);
  }

  // -- results ----------------------------------------------------------------

  std::map<std::string, run_times> runs_by_trigger() {
    std::map<std::string, run_times> out;
    shard_.read([&](const table_view& view) {
      for_each_task(view, {}, 0, [&](auto& id, auto&) {
        proto::TaskSpec x;
        demand(x.ParseFromString(std::string{*get_spec(view, id)}), "a spec");
        auto is_new
          = out[x.flow().trigger()]
              .emplace(x.flow().scheduled().seconds(), machine::ref(id))
              .second;
        demand(is_new, "no time has two runs");
        return true;
      });
      return 0;
    });
    return out;
  }

  void check(const proto::Trigger& x, const run_times& runs) const {
    auto times = unwrap(schedule::make(x.schedule(), nullptr));
    // A slow clock may show times before the definition.
    for (auto& [at, id] : runs)
      demand(times.next(at - 1) == at && at > begin_s - 6 * hour,
             "it was due then");
    auto delay = delay_of(x);
    auto until = now_ - delay;
    // The last ten minutes went well.
    for (auto at : times.last(until - 9 * minute, until, 1'000))
      demand(runs.contains(at), "what was due in good times has started");
    auto last = times.last(begin_s, until, 1);
    // For a fast clock, later times were the last ones.
    if (x.schedule().missed() != proto::MISSED_SKIP && !last.empty()
        && !was_ahead_)
      demand(runs.contains(last.front()), "the last one that was due started");
    check_history(x, times, runs);
  }

  /// Checks that each time is listed once, as a run or as missed.
  void check_history(const proto::Trigger& x, const schedule& times,
                     const run_times& runs) const {
    constexpr uint32_t limit = 1'000;
    proto::ListReply list;
    for (auto run = runs.rbegin(); run != runs.rend(); ++run)
      list.add_tasks()->set_scheduled_ms(run->first * 1'000);
    auto said = merge_firings({times, x, begin_s, limit}, list, now_);
    std::set<int64_t> seen;
    for (auto& item : said.firings())
      demand(seen.insert(item.due_ms() / 1'000).second, "it is there once");
    for (auto at : times.last(begin_s, now_ - delay_of(x) - 2 * minute, 100))
      demand(seen.contains(at), "a time has started, or was missed");
  }

  std::mt19937 random_;

  batch_limit limit_;

  std::vector<proto::Trigger> triggers_;

  machine cluster_;

  machine shard_;

  trigger_planner leader_{"a", limit_};

  /// Spec of a run whose submit is still on its way.
  std::string late_;

  int64_t now_ = begin_s;

  /// How far the leader's clock is ahead.
  int64_t skew_ = 0;

  bool was_ahead_ = false;

  bool is_calm_ = false;
};

} // namespace

CAF_TEST(each time of a trigger starts once or was missed) {
  for (auto seed : slow_seeds(300)) {
    try {
      world x{seed};
      x.run(60);
      x.check();
    } catch (const std::exception& why) {
      CAF_FAIL("COPPICE_SEED=" << seed << ": " << why.what());
    }
  }
}
