// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/class_walk.hpp"

#include "storage/rows/task_tables.hpp"
#include "tests/storage/machine.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

using numbers = std::vector<uint32_t>;

constexpr int64_t two_days_ms = 172'800'000;

struct fixture {
  fixture() {
    machine.date_ms = 1'000 * two_days_ms;
  }

  proto::SubmitOutcome::Item submit(const std::string& label) {
    auto item = test::machine::item();
    item.add_labels(label);
    return machine.submit(item);
  }

  void remove(const proto::SubmitOutcome::Item& x) {
    machine.cancel(x.id());
    CAF_REQUIRE_EQUAL(machine.forget({x.id()}, 0).forgotten(), 1u);
  }

  numbers unused(int64_t later_ms = two_days_ms) {
    class_walk walk{1};
    return machine.read([&](const table_view& view) {
      for (;;)
        if (auto out = walk.step(view, machine.date_ms + later_ms))
          return *out;
    });
  }

  /// Returns the classes that are left.
  numbers retire(const numbers& xs) {
    proto::Command command;
    command.mutable_forget()->mutable_classes()->Add(xs.begin(), xs.end());
    machine.run(command);
    return machine.read(
      [](const table_view& view) { return get_class_numbers(view, 100); });
  }

  test::machine machine;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(class_walk_tests, fixture)

CAF_TEST(a class is unused once its tasks are removed and no longer counted) {
  auto first = submit("a=1");
  machine.cancel(submit("a=2").id());
  submit("a=3");
  remove(first);
  CAF_CHECK(unused(0).empty());
  CAF_CHECK_EQUAL(unused(), numbers{1});
  CAF_CHECK_EQUAL(retire({1}), (numbers{1, 2, 3}));
  CAF_CHECK_EQUAL(retire({1, 9}), (numbers{2, 3}));
  CAF_CHECK(submit("a=1").task_class() == 4);
  CAF_CHECK(submit("a=2").task_class() == 2);
}

CAF_TEST(a class stays if a task gets it behind the walk) {
  remove(submit("a=1"));
  retire(unused());
  auto found = unused();
  CAF_CHECK(submit("a=1").task_class() == 1);
  CAF_CHECK_EQUAL(retire(found), numbers{1});
  CAF_CHECK(unused().empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
