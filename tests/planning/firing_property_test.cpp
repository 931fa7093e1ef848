// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests scheduled and event triggers with tiny batch limits, while leaders
// fail, shards reject submits and a required node is down. Each firing must
// either start or be recorded as failed in the trigger's history.

#include "tests/planning/trigger_fixture.hpp"
#include "tests/support/seeds.hpp"
#include "tests/support/tiny_batch.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <random>

using namespace coppice;
using namespace coppice::test;

namespace {

/// The schedule's period. It is long enough that no trigger misses more than
/// `max_late_runs` firings in a test.
constexpr int64_t interval_s = 50;

class world : trigger_fixture {
public:
  explicit world(uint32_t seed)
    : trigger_fixture(tiny_batch(seed),
                      seed % 5 == 0 ? oldest_served_format : tables_format),
      random_(seed) {
    define(trigger("p/one", "e"));
    define(trigger("p/needy", "e", true));
    define(trigger("p/bad", "bad"));
    for (auto* name : {"p/t1", "p/t2", "p/t3"}) {
      auto x = trigger(name, "", chance(30));
      x.mutable_schedule()->mutable_every()->set_seconds(interval_s);
      x.mutable_schedule()->set_missed(proto::MISSED_ALL);
      define(x);
    }
    refuses_batch = [this] { return chance(10); };
    answer = [this](const due_run& x) {
      constexpr std::array transient_errors{ec::not_leader,
                                            ec::deadline_exceeded, ec::conflict,
                                            ec::protocol_violation};
      return x.trigger == "p/bad" ? ec::invalid_argument
             : chance(10)
               ? transient_errors[random_() % transient_errors.size()]
               : ec{};
    };
  }

  void run() {
    auto begin = now;
    for (auto i = 0; i < 40; ++i) {
      pass(i % 10 == 5 ? 8 * interval_s : 2);
      inject_events_and_faults();
    }
    faults_disabled_ = true;
    set_worker(true);
    work();
    work(); // A reload restarts the backoff of a waiting trigger.
    auto times = static_cast<size_t>(now / interval_s - begin / interval_s);
    demand(started.size() == 3 * times + 2 * events_,
           "each firing has started");
    demand(given_up("").size() == bad_events_, "only faults are given up");
    demand(cluster.read(get_backlogged).empty(), "no backlog is left");
    for (auto* name : {"p/one", "p/needy", "p/t1"})
      demand(leader.troubles().describe(name, now).empty(), "all is well");
    write([this](table_view& view) {
      expire_started(view, now * 1'000 + 2 * longest_backup_ms, 10'000);
      demand(!view.lower_bound(table::backlog_event, {})
               && get_count(view, definition_count::backlog_bytes) == 0,
             "no copy of an event is left");
    });
  }

private:
  /// Returns true in *percent* of all calls, unless faults are disabled.
  bool chance(unsigned percent) {
    return !faults_disabled_ && random_() % 100 < percent;
  }

  void inject_events_and_faults() {
    for (; chance(55); ++events_)
      emit("e");
    for (; chance(10); ++bad_events_)
      emit("bad");
    if (chance(20))
      set_worker(chance(50));
    while (chance(90) && step()) {
      if (chance(4))
        new_leader();
      if (chance(2))
        leader.restart();
    }
  }

  std::mt19937 random_;
  size_t events_ = 0;
  size_t bad_events_ = 0;
  bool faults_disabled_ = false;
};

} // namespace

CAF_TEST(no firing is dropped at any limit) {
  for (auto seed : slow_seeds(120)) {
    try {
      world{seed}.run();
    } catch (const std::exception& why) {
      CAF_FAIL("COPPICE_SEED=" << seed << ": " << why.what());
    }
  }
}
