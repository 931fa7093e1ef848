// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Users edit, pause, resume and remove triggers, flows and calendars, while
// leaders restart and shards refuse runs. A model knows each due time that must
// start, and no other may.

#include "planning/triggers/definition_mirror.hpp"
#include "planning/triggers/schedule_edits.hpp"
#include "planning/triggers/trigger_planner.hpp"
#include "runtime/trigger/firing.hpp"
#include "tests/storage/machine.hpp"
#include "tests/support/seeds.hpp"
#include "tests/support/tiny_batch.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

constexpr int64_t minute = 60;

constexpr int64_t hour = 3'600;

constexpr int64_t day = 86'400;

/// What the model knows about a trigger.
struct expectation {
  std::optional<proto::Schedule> rules;
  bool is_paused = false;
  /// Due times that have passed, and must still start.
  std::set<int64_t> owed;
  /// The key of each due time that has started.
  std::map<int64_t, std::string> started;
};

class edit_world {
public:
  explicit edit_world(uint32_t seed)
    : random_(seed),
      limit_(tiny_batch(seed)),
      is_on_node_(seed % 3 == 0) {
    restart();
    edit_calendar();
  }

  void run(int steps) {
    for (auto i = 0; i < steps; ++i) {
      pass(chance(15) ? pick(1, 6) * hour : pick(0, 10 * minute));
      if (chance(15))
        restart();
      // `missed = "all"` catches up on 100 times, so the leader must keep up.
      if (now_ - last_calm_ > 8 * hour)
        catch_up();
      else if (chance(60))
        work(false);
      while (chance(50))
        edit();
    }
    auto end = now_;
    pass(hour); // More than any jitter.
    catch_up();
    for (auto& [name, x] : model_)
      demand(x.owed.empty() || *x.owed.begin() > end,
             name + " has skipped a due time");
  }

private:
  int64_t pick(int64_t min, int64_t max) {
    return std::uniform_int_distribution<int64_t>{min, max}(random_);
  }

  bool chance(int percent) {
    return pick(1, 100) <= percent;
  }

  // -- the model --------------------------------------------------------------

  schedule times_of(const proto::Schedule& x) const {
    return unwrap(schedule::make(x, [this](auto&) { return &calendar_; }));
  }

  void pass(int64_t seconds) {
    for (auto& [name, x] : model_)
      if (x.rules && !x.is_paused)
        for (auto due : times_of(*x.rules).last(now_, now_ + seconds, 1'000))
          x.owed.insert(due);
    now_ += seconds;
  }

  /// Forgets the owed times that the current definitions do not have.
  void drop_excluded() {
    for (auto& [name, x] : model_)
      std::erase_if(x.owed, [&, &x = x](int64_t due) {
        return !x.rules || x.is_paused
               || times_of(*x.rules).next(due - 1) != due;
      });
  }

  void start(const due_run& run) {
    auto& x = model_.at(run.trigger);
    auto [known, is_new] = x.started.emplace(run.due, run.key);
    demand(known->second == run.key, run.key + " has fired twice");
    demand(!is_new || x.owed.erase(run.due) == 1, run.key + " was not due");
  }

  // -- users ------------------------------------------------------------------

  void edit() {
    if (chance(20))
      return edit_calendar();
    auto number = pick(0, 3);
    auto is_flow = number < 2;
    auto name = "p/t" + std::to_string(number);
    auto& x = model_[name];
    auto after = x;
    proto::DefinitionCommand command;
    if (x.rules && chance(x.is_paused ? 60 : 10)) {
      *(x.is_paused ? command.add_resume() : command.add_pause()) = name;
      after.is_paused = !x.is_paused;
    } else if (x.rules && chance(10)) {
      after.rules.reset();
      after.is_paused = false;
      if (!is_flow)
        command.add_remove_triggers(name);
      else if (chance(50))
        command.add_remove(name);
      else
        put(name, after.rules, is_flow, command);
    } else {
      after.rules = edited(x.rules);
      put(name, after.rules, is_flow, command);
    }
    commit(command, [&] {
      if (x.rules && after.rules && x.rules->zone() != after.rules->zone())
        x.owed.clear();
      x.rules = after.rules;
      x.is_paused = after.is_paused;
    });
  }

  /// Changes one setting of a schedule, or none.
  proto::Schedule edited(const std::optional<proto::Schedule>& before) {
    auto out = before.value_or(proto::Schedule{});
    out.set_missed(proto::MISSED_ALL);
    out.set_where(is_on_node_ ? "every-node" : "");
    switch (before ? pick(0, 7) : 0) {
      case 0:
      case 1:
        out.clear_cron();
        out.clear_every();
        out.clear_at();
        [[fallthrough]];
      case 2:
        add_times(out);
        break;
      case 3:
        out.mutable_jitter()->set_seconds(chance(30) ? 0 : pick(0, hour));
        break;
      case 4:
        out.set_zone(out.zone().empty() ? "Europe/Berlin" : "");
        break;
      case 5:
        out.except().empty() ? out.add_except("free") : out.clear_except();
        break;
      case 6:
        out.set_overlap(static_cast<proto::Overlap>(pick(0, 3)));
        break;
      default:
        break;
    }
    return out;
  }

  void add_times(proto::Schedule& out) {
    auto minutes = std::to_string(pick(0, 3) * 15);
    switch (pick(0, 4)) {
      case 0:
        return out.mutable_every()->set_seconds(pick(1, 4) * 15 * minute);
      case 1:
        return out.add_cron(minutes + " * * * *");
      case 2:
        return out.add_cron(minutes + ' ' + std::to_string(pick(0, 23))
                            + " * * *");
      case 3:
        return out.add_cron("0 0 1 1 *");
      default:
        return out.add_at(time_zone{}.local_text(now_ + pick(-hour, day)));
    }
  }

  void put(const std::string& name, const std::optional<proto::Schedule>& rules,
           bool is_flow, proto::DefinitionCommand& out) {
    proto::TaskSpec task;
    task.set_kind("noop");
    task.set_priority(static_cast<int32_t>(pick(0, 1)));
    if (!is_flow) {
      auto& x = *out.add_put_triggers();
      x.set_name(name);
      *x.mutable_task() = task;
      *x.mutable_schedule() = rules.value();
      return;
    }
    auto& x = *out.add_put();
    x.set_name(name);
    x.add_jobs()->set_name("job");
    *x.mutable_jobs(0)->mutable_task() = task;
    if (rules)
      *x.mutable_trigger() = *rules;
  }

  void edit_calendar() {
    proto::DefinitionCommand command;
    auto& x = *command.add_put_calendars();
    x.set_name("free");
    for (auto days : {-1, 0, 1})
      if (chance(40))
        x.add_dates(time_zone{}.local_text(now_ + days * day).substr(0, 10));
    commit(command, [&] { calendar_ = x; });
  }

  /// Does what the TRIGGER_SCHEDULER does with a change.
  void commit(proto::DefinitionCommand x, const auto& update_model) {
    if (is_on_node_) {
      append(cluster_, x, now_);
      x = mirror();
    } else {
      cluster_.read([&](const table_view& view) {
        add_schedule_edits(view, leader_, now_ * 1'000, x);
        return 0;
      });
    }
    if (chance(30))
      work(false);
    auto latency = pick(0, 2);
    append(tables(), x, now_ + latency);
    update_model();
    drop_excluded();
    pass(latency);
    if (chance(20))
      return restart();
    if (x.put_calendars_size() > 0)
      return leader_.restart();
    tables().read([&](const table_view& view) {
      for (auto& key : changed_keys(x))
        leader_.changed(view, key.substr(1), now_);
      return 0;
    });
  }

  /// Returns the command that gives the node the cluster's definitions.
  proto::DefinitionCommand mirror() {
    proto::FollowReply all;
    cluster_.read([&](const table_view& view) {
      add_page(view, "", {}, all);
      return 0;
    });
    return node_.read([&](const table_view& view) {
      auto out = mirror_command(view, all);
      add_schedule_edits(view, leader_, now_ * 1'000, out, all);
      return out;
    });
  }

  static void append(machine& to, const proto::DefinitionCommand& x,
                     int64_t date) {
    proto::Command command;
    *command.mutable_definition() = x;
    to.date_ms = date * 1'000;
    auto outcome = to.run(command).definition();
    demand(!outcome.has_error(), outcome.error().message());
  }

  // -- the leader -------------------------------------------------------------

  machine& tables() {
    return is_on_node_ ? node_ : cluster_;
  }

  void restart() {
    leader_ = trigger_planner{"a", limit_};
    if (is_on_node_)
      leader_.stand_at({"w", {}, {}, {}});
  }

  void catch_up() {
    pass(retry_pause_s);
    work(true);
    last_calm_ = now_;
  }

  /// @param is_calm Whether no run is refused, and the leader survives.
  void work(bool is_calm) {
    auto refusals = !is_calm && chance(30) ? pick(0, 100) : 0;
    leader_.observe(now_);
    auto plan = [this](const table_view& view) {
      while (!leader_.is_loaded())
        leader_.load(view, now_);
      return leader_.next(view, now_).runs;
    };
    do {
      for (auto& run : tables().read(plan)) {
        auto is_refused = pick(1, 100) <= refusals;
        // The answer may have been lost.
        if (!is_refused || chance(30))
          start(run);
        if (!is_calm && chance(2))
          return restart();
        leader_.settled(
          run, {is_refused ? run_fate::refused : run_fate::started}, now_);
      }
      demand(leader_.records().empty(), "no time is reported as missed");
    } while (leader_.wake().value_or(now_ + 1) <= now_);
    if (chance(60))
      append(tables(), leader_.progress(now_).value(), now_);
  }

  std::mt19937 random_;

  batch_limit limit_;

  /// Whether a node starts the triggers, from its copy of the definitions.
  bool is_on_node_;

  machine cluster_;

  machine node_;

  trigger_planner leader_;

  std::map<std::string, expectation> model_;

  proto::Calendar calendar_;

  int64_t now_ = 1'750'000'000;

  int64_t last_calm_ = now_;
};

} // namespace

CAF_TEST(each due time starts once by the schedule that was in force) {
  for (auto seed : slow_seeds(90)) {
    try {
      edit_world{seed}.run(100);
    } catch (const std::exception& why) {
      CAF_FAIL("COPPICE_SEED=" << seed << ": " << why.what());
    }
  }
}
