// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/end_waits.hpp"

#include "tests/planning/tracking/tracking_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::tracking_fixture {
  std::vector<uint64_t> complete() {
    return aut.read(
      [&](const table_view& view) { return waits.find_complete(view); });
  }

  end_waits<char> waits;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(end_waits_tests, fixture)

CAF_TEST(a client is answered once when all its tasks have ended) {
  auto first = lease_command().task;
  auto second = lease_command().task;
  auto number = waits.add({first, second}, 'a');
  finish(test::machine::ref(second), proto::SUCCEEDED);
  CAF_CHECK(complete().empty());
  finish(test::machine::ref(first), proto::SUCCEEDED);
  CAF_CHECK(complete() == std::vector{number});
  CAF_CHECK(waits.take(number) == 'a' && !waits.take(number));
}

CAF_TEST(one review is scheduled at a time and none without clients) {
  CAF_CHECK(!waits.request_review());
  waits.add({}, 'a');
  CAF_CHECK(waits.request_review() && !waits.request_review());
  CAF_CHECK(waits.begin_review() && waits.request_review());
  CAF_CHECK(waits.take_all() == std::vector{'a'} && !waits.begin_review());
}

CAF_TEST_FIXTURE_SCOPE_END()
