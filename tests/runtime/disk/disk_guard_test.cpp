// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/disk/disk_guard.hpp"

#include <caf/test/unit_test.hpp>

#include <vector>

using namespace coppice;

namespace {

/// All sizes are in MiB. Space is short below 1,250, and 125 are much.
struct fixture {
  fixture() {
    aut.reset(uint64_t{10'000} << 20);
  }

  /// Returns the id of the culprit, or 0.
  uint64_t check(uint64_t free, std::vector<disk_guard::command> xs) {
    for (auto& x : xs) {
      x.bytes <<= 20;
      x.placed_bytes <<= 20;
    }
    return aut.find_culprit(free << 20, xs).value_or(0);
  }

  disk_guard aut{uint64_t{1'000} << 20};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(disk_guard_tests, fixture)

CAF_TEST(the command that fills the disk is found before the reserve is used) {
  CAF_CHECK_EQUAL(check(1'260, {{1, "ann", 40}, {2, "bo", 8'700}}), 0u);
  CAF_CHECK_EQUAL(check(1'200, {{1, "ann", 41}, {2, "bo", 8'759}}), 0u);
  CAF_CHECK_EQUAL(check(1'100, {{1, "ann", 42}, {2, "bo", 8'858}}), 2u);
}

CAF_TEST(one allocation of the whole disk is found) {
  CAF_CHECK_EQUAL(check(0, {{1, "ann", 200}, {2, "bo", 9'800}}), 2u);
}

CAF_TEST(a large command that has stopped growing is not to blame) {
  check(3'000, {{1, "ann", 7'000}});
  CAF_CHECK_EQUAL(check(1'100, {{1, "ann", 7'000}, {2, "bo", 1'900}}), 2u);
}

CAF_TEST(the pieces of one user count together) {
  std::vector<disk_guard::command> all{{1, "ann", 1'500}};
  for (uint64_t id = 2; id < 10; ++id)
    all.push_back({id, "bo", 930 + id});
  CAF_CHECK_EQUAL(check(1'000, all), 9u);
}

CAF_TEST(no command is stopped while something else fills the disk) {
  CAF_CHECK_EQUAL(check(1'200, {{1, "ann", 2'000}}), 0u);
  CAF_CHECK_EQUAL(check(700, {{1, "ann", 2'200}}), 0u);
  CAF_CHECK_EQUAL(check(600, {{1, "ann", 2'300}}), 0u);
  CAF_CHECK_EQUAL(check(400, {{1, "ann", 2'500}}), 1u);
}

CAF_TEST(a command answers only for what it adds to its inputs) {
  CAF_CHECK_EQUAL(check(1'000, {{1, "ann", 8'001, 8'000}}), 0u);
  CAF_CHECK_EQUAL(check(800, {{1, "ann", 8'001, 8'000}, {2, "bo", 250, 50}}),
                  2u);
}

CAF_TEST(removed inputs do not excuse later growth) {
  check(3'000, {{1, "ann", 0, 7'000}});
  CAF_CHECK_EQUAL(check(1'000, {{1, "ann", 2'000, 7'000}}), 1u);
}

CAF_TEST(an adopted command answers only for what it writes afterwards) {
  aut = disk_guard{uint64_t{1'000} << 20};
  CAF_CHECK_EQUAL(check(900, {{1, "ann", 5'000}}), 0u);
  CAF_CHECK_EQUAL(check(800, {{1, "ann", 5'000}}), 0u);
  CAF_CHECK_EQUAL(check(500, {{1, "ann", 5'300}}), 1u);
}

CAF_TEST_FIXTURE_SCOPE_END()
