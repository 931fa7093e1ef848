// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/trigger_planner.hpp"

#include "tests/storage/machine.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdint>

using namespace coppice;
using namespace coppice::test;

namespace {

constexpr int64_t hour = 3'600;

/// A full hour.
constexpr int64_t start = 500'000 * hour;

/// A trigger that is due every hour, and its tables.
struct fixture {
  explicit fixture(int64_t defined_at) {
    proto::Command command;
    auto& x = *command.mutable_definition()->add_put_triggers();
    x.set_name("p/t");
    x.mutable_task()->set_kind("noop");
    x.mutable_schedule()->mutable_every()->set_seconds(hour);
    aut.date_ms = defined_at * 1'000;
    aut.run(command);
  }

  void record(int64_t handled) {
    proto::Command command;
    command.mutable_definition()->set_handled_ms(handled * 1'000);
    aut.run(command);
  }

  /// Returns how many runs a new leader starts.
  size_t started_by_next(int64_t now) {
    return aut.read([&](const table_view& view) {
      trigger_planner leader;
      leader.observe(now);
      while (!leader.is_loaded())
        leader.load(view, now);
      return leader.next(view, now).runs.size();
    });
  }

  machine aut;
};

} // namespace

CAF_TEST(a time is not lost between two leaders after the clock was set back) {
  fixture f{start - hour};
  f.record(start + 5 * hour);
  CAF_CHECK_EQUAL(f.started_by_next(start + 2), 1u);
  CAF_CHECK_EQUAL(f.started_by_next(start + hour / 2), 0u);
}

CAF_TEST(a time is not lost if the clock was ahead when the trigger was made) {
  fixture f{start + 5 * hour};
  f.record(start - 10);
  CAF_CHECK_EQUAL(f.started_by_next(start + 2), 1u);
}

CAF_TEST(a leader whose clock is a little behind fires nothing from before) {
  fixture f{start + 4};
  CAF_CHECK_EQUAL(f.started_by_next(start + 2), 0u);
}
