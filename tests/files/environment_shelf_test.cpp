// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/environments/environment_shelf.hpp"

#include "files/environments/inventory.hpp"
#include "tests/files/memory_cluster.hpp"

#include <caf/test/unit_test.hpp>

#include <atomic>
#include <thread>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

using namespace coppice::test;

struct fixture {
  /// Returns a request for the environment, whose build counts in `builds`.
  environment_shelf::order order(const std::string& user) {
    return {"hash", top / user, [this](auto& to) {
              ++builds;
              write_text(to / "env/file", "");
              return outcome;
            }};
  }

  temp_folder dir;
  std::filesystem::path top = dir.path();
  environment_shelf shelf{top / "shelf", {1h}};
  std::atomic<int> builds = 0;
  /// What each build returns.
  result<> outcome = ok();
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(environment_shelf_tests, fixture)

CAF_TEST(many attempts share one build) {
  {
    std::array<std::jthread, 8> all;
    for (auto n = 0; auto& x : all)
      x = std::jthread{[this, own = order(std::to_string(n++))] {
        std::ignore = shelf.obtain(own);
      }};
  }
  CAF_CHECK(shelf.obtain(order("last")));
  CAF_CHECK_EQUAL(builds.load(), 1);
}

CAF_TEST(a failure is repeated only for a higher attempt or a new request) {
  outcome = error{ec::invalid_argument, "no such package"};
  auto x = order("a");
  CAF_CHECK(!shelf.obtain(x) && !shelf.obtain(x) && builds == 1);
  x.attempt = 2;
  CAF_CHECK(!shelf.obtain(x) && !shelf.obtain(x) && builds == 2);
  outcome = ok();
  x.is_requested_since = [](int64_t) { return true; };
  CAF_CHECK(shelf.obtain(x));
}

CAF_TEST(what is in use outlasts its age and a restart) {
  auto folder = unwrap(shelf.obtain(order("a")));
  write_text(top / "shelf/half/1/env/file", "");
  environment_shelf next{top / "shelf", {-1s}};
  next.prune();
  CAF_CHECK(exists(folder / "file") && !exists(top / "shelf/half"));
  remove(top / "a");
  next.prune();
  CAF_CHECK(!exists(folder));
}

CAF_TEST(an outdated build is replaced but stays while it is in use) {
  auto old = unwrap(shelf.obtain(order("a")));
  auto x = order("b");
  x.is_current = [&](auto& folder) { return folder != old; };
  auto fresh = unwrap(shelf.obtain(x));
  write_text(environment_shelf::record_of(fresh), "");
  shelf.prune();
  CAF_CHECK(fresh != old && exists(old) && shelf.list().at(0).is_in_use);
  remove(top / "a");
  remove(top / "b");
  shelf.prune();
  CAF_CHECK(!exists(old) && exists(environment_shelf::record_of(fresh)));
  shelf.discard(shelf.list().at(0).folder);
  CAF_CHECK(shelf.list().empty());
  shelf.prune();
  CAF_CHECK(!exists(fresh));
}

CAF_TEST(an inventory misses deleted files and allows new ones) {
  auto env = unwrap(shelf.obtain(order("a")));
  CAF_CHECK(!has_whole_inventory(env));
  write_text(env / "lib/m.py", "");
  write_text(env / "lib/__pycache__/m.pyc", "");
  unwrap(write_inventory(env));
  std::filesystem::remove_all(env / "lib/__pycache__");
  write_text(env / "lib/new", "");
  CAF_CHECK(unwrap(has_whole_inventory(env)));
  std::filesystem::remove(env / "lib/m.py");
  CAF_CHECK(!unwrap(has_whole_inventory(env)));
}

CAF_TEST_FIXTURE_SCOPE_END()
