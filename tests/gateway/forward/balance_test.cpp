// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/forward/balance.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <random>

using namespace coppice;
using namespace std::chrono_literals;
using forward::balance;
using forward::place_verdict;
using forward::route_place;

namespace {

constexpr size_t most_open = 64;

struct fixture {
  static route_place place(uint32_t instance, uint64_t epoch = 1) {
    auto n = std::to_string(instance);
    return {instance, epoch, "n" + n, "127.0.0.1:" + n, true};
  }

  void update(uint32_t n) {
    std::vector<route_place> xs;
    for (uint32_t i = 0; i < n; ++i)
      xs.push_back(place(i));
    all.update(xs, most_open);
  }

  /// @returns the number of the place, or -1 if there is none.
  int pick() {
    auto x = all.pick(now);
    return x ? static_cast<int>(x->instance) : -1;
  }

  /// Ends a delivery that got no answer, or a complete one at once.
  void ended(uint32_t i, place_verdict verdict) {
    all.give_back(place(i));
    judge(i, verdict);
  }

  void judge(uint32_t i, place_verdict verdict) {
    all.judge(place(i), verdict, now);
  }

  balance all;
  balance::time now{1'000s};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(balance_tests, fixture)

CAF_TEST(equals take turns) {
  update(3);
  std::map<int, int> times;
  for (auto i = 0; i < 30; ++i) {
    auto n = pick();
    ++times[n];
    ended(static_cast<uint32_t>(n), place_verdict::fine);
  }
  CAF_CHECK(times == (std::map<int, int>{{0, 10}, {1, 10}, {2, 10}}));
}

CAF_TEST(the place with the fewest open requests is chosen) {
  update(2);
  auto first = pick();
  auto second = pick();
  CAF_CHECK_NOT_EQUAL(first, second);
  ended(static_cast<uint32_t>(first), place_verdict::fine);
  CAF_CHECK_EQUAL(pick(), first);
}

CAF_TEST(no place has more than so many open requests) {
  update(1);
  for (size_t i = 0; i < most_open; ++i)
    CAF_CHECK_EQUAL(pick(), 0);
  CAF_CHECK_EQUAL(pick(), -1);
  ended(0, place_verdict::nothing);
  CAF_CHECK_EQUAL(pick(), 0);
}

CAF_TEST(a sticky client waits for an instance that rests but not one that is out) {
  update(2);
  for (auto i = 0; i < 2; ++i) {
    judge(1, place_verdict::failed);
    CAF_CHECK(!all.pick_sticky(now, 1));
    now += balance::last_rest;
    CAF_CHECK(all.pick_sticky(now, 1) == place(1));
  }
  judge(1, place_verdict::failed);
  CAF_CHECK(all.pick_sticky(now, 1) == place(0));
  CAF_CHECK(all.pick_sticky(now, 9) == place(0));
}

CAF_TEST(sticky clients stay with the older of two places while it serves) {
  all.update({place(0, 1), place(0, 2)});
  for (auto i = 0; i < 3; ++i) {
    CAF_CHECK(all.pick_sticky(now, 0) == place(0, 1));
    CAF_CHECK(all.pick_sticky(now, std::nullopt) == place(0, 1));
  }
  judge(0, place_verdict::refused);
  CAF_CHECK(all.pick_sticky(now, 0) == place(0, 2));
}

CAF_TEST(a place that failed rests for a moment) {
  update(1);
  pick();
  ended(0, place_verdict::failed);
  CAF_CHECK_EQUAL(pick(), -1);
  now += balance::first_rest;
  CAF_CHECK_EQUAL(pick(), 0);
}

CAF_TEST(after three failures in a row a place is out and the other serves) {
  update(2);
  for (auto i = 0; i < 3; ++i) {
    ended(0, place_verdict::failed);
    now += balance::last_rest;
  }
  for (auto i = 0; i < 4; ++i)
    CAF_CHECK_EQUAL(pick(), 1);
  now += balance::first_out;
  CAF_CHECK_EQUAL(pick(), 0);
}

CAF_TEST(the only place is never out for longer than it rests) {
  update(1);
  for (auto i = 0; i < 10; ++i) {
    ended(0, place_verdict::failed);
    now += balance::last_rest;
    CAF_CHECK_EQUAL(pick(), 0);
  }
}

CAF_TEST(a busy place does not bring back one that is out) {
  update(2);
  for (auto i = 0; i < 3; ++i) {
    ended(0, place_verdict::failed);
    now += balance::first_rest * 4;
  }
  for (size_t i = 0; i < most_open; ++i)
    CAF_REQUIRE_EQUAL(pick(), 1);
  CAF_CHECK_EQUAL(pick(), -1);
}

CAF_TEST(an answer makes good what failed before) {
  update(2);
  for (auto i = 0; i < 2; ++i) {
    ended(0, place_verdict::failed);
    now += balance::last_rest;
  }
  ended(0, place_verdict::fine);
  ended(0, place_verdict::failed);
  now += balance::first_rest;
  CAF_CHECK_EQUAL(pick(), 0);
}

CAF_TEST(a place that breaks off its answers is out as any that fails) {
  update(2);
  for (auto i = 0; i < 3; ++i) {
    while (pick() != 0)
      all.give_back(place(1));
    all.give_back(place(0));
    // Another delivery begins meanwhile, which is not an answer yet.
    while (pick() != 0)
      all.give_back(place(1));
    all.give_back(place(0));
    judge(0, place_verdict::failed);
    now += balance::last_rest;
  }
  for (auto i = 0; i < 4; ++i)
    CAF_CHECK_EQUAL(pick(), 1);
}

CAF_TEST(an answer that goes on leaves its place to others) {
  update(1);
  for (size_t i = 0; i < most_open; ++i)
    CAF_REQUIRE_EQUAL(pick(), 0);
  all.give_back(place(0));
  CAF_CHECK_EQUAL(pick(), 0);
  // The end of the answer does not give the place back again.
  judge(0, place_verdict::fine);
  CAF_CHECK_EQUAL(pick(), -1);
}

CAF_TEST(failures that are far apart are not in a row) {
  update(2);
  for (auto i = 0; i < 10; ++i) {
    ended(0, place_verdict::failed);
    now += balance::most_apart + balance::first_rest;
  }
  ended(0, place_verdict::failed);
  now += balance::first_rest;
  CAF_CHECK_EQUAL(pick(), 0);
}

CAF_TEST(requests that fail together count once) {
  update(2);
  for (auto i = 0; i < 20; ++i)
    ended(0, place_verdict::failed);
  now += balance::first_rest;
  CAF_CHECK_EQUAL(pick(), 0);
}

CAF_TEST(a place of a new epoch starts afresh) {
  update(1);
  pick();
  ended(0, place_verdict::failed);
  all.update({place(0, 2)});
  CAF_CHECK_EQUAL(pick(), 0);
  // A failure of the old epoch does not count.
  ended(0, place_verdict::failed);
  CAF_CHECK_EQUAL(pick(), 0);
}

CAF_TEST(whatever happens nobody is asked too much and nobody is lost) {
  std::mt19937_64 lots{7};
  for (auto round = 0; round < 200; ++round) {
    auto n = static_cast<uint32_t>(1 + lots() % 4);
    all = {};
    update(n);
    std::vector<uint32_t> open;
    std::vector<uint32_t> answering;
    for (auto step = 0; step < 300; ++step) {
      now += std::chrono::milliseconds{lots() % 100};
      if (lots() % 2 == 0) {
        if (auto i = pick(); i >= 0)
          open.push_back(static_cast<uint32_t>(i));
      } else if (!open.empty()) {
        std::swap(open[lots() % open.size()], open.back());
        if (lots() % 2 == 0) {
          ended(open.back(), static_cast<place_verdict>(lots() % 4));
        } else {
          all.give_back(place(open.back()));
          answering.push_back(open.back());
        }
        open.pop_back();
      } else if (!answering.empty()) {
        judge(answering.back(), static_cast<place_verdict>(lots() % 4));
        answering.pop_back();
      }
      for (uint32_t i = 0; i < n; ++i)
        CAF_REQUIRE(static_cast<size_t>(std::count(open.begin(), open.end(), i))
                    <= most_open);
    }
    for (auto i : open)
      ended(i, place_verdict::nothing);
    // In the end every place is asked again.
    now += balance::last_out;
    std::map<int, int> times;
    for (auto i = 0; i < 40; ++i)
      ++times[pick()];
    CAF_REQUIRE_EQUAL(times.size(), n);
    CAF_REQUIRE(!times.contains(-1));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
