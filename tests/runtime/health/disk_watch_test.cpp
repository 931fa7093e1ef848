// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/disk_watch.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture {
  /// Simulates a synced write by the group *who* that lasts *takes*.
  void write(std::chrono::milliseconds takes, const char* who = "shard-0") {
    aut.begin_write(who, now);
    aut.end_write(who, true, now += takes);
  }

  /// The object under test.
  disk_watch aut;
  disk_watch::time_point now;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(disk_watch_tests, fixture)

CAF_TEST(a slow disk is named but keeps the lead) {
  for (auto i = 0u; i < disk_watch::slow_write_count; ++i) {
    CAF_CHECK(aut.troubles(now).empty());
    write(200ms);
    aut.end_write("shard-0", false, now); // A heartbeat needs no sync.
  }
  CAF_CHECK_EQUAL(aut.health(now), proto::DiskSpace::SLOW);
  CAF_CHECK_EQUAL(aut.troubles(now).size(), 1u);
  CAF_CHECK(aut.is_fit(now));
  write(1ms, "cluster");
  CAF_CHECK_EQUAL(aut.health(now), proto::DiskSpace::SOUND);
}

CAF_TEST(a hung write shows while it hangs) {
  aut.begin_write("shard-0", now);
  CAF_CHECK(aut.is_fit(now += 1s));
  CAF_CHECK(!aut.is_fit(now += disk_watch::hung_write_time));
  CAF_CHECK_EQUAL(aut.health(now), proto::DiskSpace::FAILING);
  aut.end_write("shard-0", true, now);
  CAF_CHECK(aut.troubles(now).empty());
  CAF_CHECK(!aut.is_fit(now));
  CAF_CHECK(aut.is_fit(now + disk_watch::probation));
}

CAF_TEST(a disk that fails now and then does not get the lead back) {
  aut.set_failure("cluster", "", now);
  CAF_CHECK(aut.is_fit(now));
  aut.set_failure("cluster", "no space", now);
  CAF_CHECK(aut.troubles(now).at(0) == "its disk fails: no space");
  CAF_CHECK(!aut.obstacle(now).empty());
  aut.set_failure("cluster", "", now += 1h);
  aut.set_failure("cluster", "", now + 1s);
  CAF_CHECK(!aut.is_fit(now + 2s));
  CAF_CHECK(aut.is_fit(now + disk_watch::probation));
}

CAF_TEST(a damaged chunk costs the lead but asks for no regeneration) {
  aut.set_damaged_chunks(true);
  CAF_CHECK(!aut.is_fit(now));
  CAF_CHECK_EQUAL(aut.damage(), "");
  aut.set_damage("files", "a page");
  CAF_CHECK_EQUAL(aut.damage(), "a page");
  CAF_CHECK_EQUAL(aut.damage("cluster"), "");
}

CAF_TEST_FIXTURE_SCOPE_END()
