// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/unconfirmed_leases.hpp"

#include "tests/planning/tracking/tracking_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::tracking_fixture {
  unconfirmed_leases leases;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(unconfirmed_leases_tests, fixture)

CAF_TEST(an assignment is lost only if its worker reports without it) {
  auto lost = lease_command();
  auto started = lease_command();
  leases.add(lost, now);
  leases.add(started, now);
  book.started(started, 1, now);
  elapse(2s, false);
  CAF_CHECK(leases.take_lost(book, now, 1s).empty());
  elapse(1s, true);
  CAF_CHECK(leases.take_lost(book, now, 1s) == std::vector{lost});
  CAF_CHECK(leases.take_lost(book, now + 1h, 1s).empty());
}

CAF_TEST(keep alives of a worker that cannot report prove nothing) {
  auto key = lease_command();
  leases.add(key, now);
  elapse(3s, true);
  leases.note_backlog(book.find(key)->worker.node, now);
  CAF_CHECK(leases.take_lost(book, now, 1s).empty());
  elapse(2s, true);
  CAF_CHECK(leases.take_lost(book, now, 1s) == std::vector{key});
}

CAF_TEST_FIXTURE_SCOPE_END()
