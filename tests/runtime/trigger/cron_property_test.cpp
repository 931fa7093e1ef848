// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/calendar/cron.hpp"
#include "tests/runtime/trigger/schedule_times.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ctime>
#include <random>
#include <set>
#include <string>
#include <string_view>

using namespace coppice;

namespace {

using generator = std::mt19937_64;

int pick(generator& rng, int first, int last) {
  return std::uniform_int_distribution{first, last}(rng);
}

/// A random field and its values. It is a star in *stars* percent of all cases.
struct random_field {
  std::string text;
  std::set<int> values;

  random_field(generator& rng, int first, int last, int stars) {
    auto a = pick(rng, first, last);
    auto b = pick(rng, a, last);
    auto step = 1;
    auto kind = pick(rng, 1, 100) <= stars ? 0 : pick(rng, 1, 4);
    switch (kind) {
      case 0:
        text = "*";
        a = first;
        b = last;
        break;
      case 1:
        step = pick(rng, 1, last);
        text = "*/" + std::to_string(step);
        a = first;
        b = last;
        break;
      case 2:
        text = std::to_string(a) + "-" + std::to_string(b);
        break;
      case 3:
        text = std::to_string(a) + "," + std::to_string(b);
        step = std::max(b - a, 1);
        break;
      default:
        text = std::to_string(a);
        b = a;
    }
    for (; a <= b; a += step)
      values.insert(a);
  }

  bool has_star() const {
    return text[0] == '*';
  }
};

/// A random schedule that can tell whether it matches a local time.
struct random_schedule {
  random_field second;
  random_field minute;
  random_field hour;
  random_field day;
  random_field month;
  random_field weekday;

  explicit random_schedule(generator& rng)
    : second{rng, 0, 59, 20},
      minute{rng, 0, 59, 20},
      hour{rng, 0, 23, 20},
      day{rng, 1, 31, 70},
      month{rng, 1, 12, 90},
      weekday{rng, 0, 6, 70} {
    // nop
  }

  std::string text() const {
    return second.text + " " + minute.text + " " + hour.text + " " + day.text
           + " " + month.text + " " + weekday.text;
  }

  bool matches(time_t local) const {
    tm x{};
    ::gmtime_r(&local, &x);
    auto by_day = day.values.contains(x.tm_mday);
    auto by_week = weekday.values.contains(x.tm_wday);
    auto both = day.has_star() || weekday.has_star();
    return second.values.contains(x.tm_sec) && minute.values.contains(x.tm_min)
           && hour.values.contains(x.tm_hour)
           && month.values.contains(x.tm_mon + 1)
           && (both ? by_day && by_week : by_day || by_week);
  }
};

/// Returns the local time according to the C library and the variable TZ.
time_t local_time(time_t at) {
  tm x{};
  ::localtime_r(&at, &x);
  return at + x.tm_gmtoff;
}

/// Finds the next time of a schedule by checking every second.
time_t walk(const random_schedule& x, time_t after, time_t end) {
  auto follows_clock = x.minute.has_star() || x.hour.has_star();
  // The latest local time that the clock has shown.
  auto seen = local_time(after);
  for (auto at = after - 7'200; at < after; ++at)
    seen = std::max(seen, local_time(at));
  for (auto at = after + 1; at < end; ++at) {
    auto local = local_time(at);
    if (follows_clock && x.matches(local))
      return at;
    for (; !follows_clock && seen < local; ++seen)
      if (x.matches(seen + 1))
        return at;
  }
  return end;
}

struct fixture {
  ~fixture() {
    unsetenv("TZ");
    tzset();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(cron_property_tests, fixture)

CAF_TEST(the next time is what a walk finds) {
  // Lord Howe changes clocks by half an hour, Santiago at midnight.
  constexpr std::array zones{"UTC", "Europe/Berlin", "America/New_York",
                             "Australia/Lord_Howe", "America/Santiago"};
  auto count = 0;
  for (auto seed : test::seeds(200)) { // COPPICE_SEED=<n> replays one.
    generator rng{seed};
    auto* name = zones[rng() % zones.size()];
    setenv("TZ", name, 1);
    tzset();
    auto zone = time_zone::find(name).value();
    auto start = test::moment("2020-01-01") + pick(rng, 0, 600'000'000);
    auto change = zone.next_change(start).value_or(start);
    auto after = change + pick(rng, -9'000, 5'400);
    random_schedule x{rng};
    auto schedule = cron_expression::parse(x.text());
    if (!schedule)
      continue; // It looks as if it had a year.
    constexpr time_t size_of_walk = 10'800;
    for (auto end = after + size_of_walk; after < end;) {
      auto expected = walk(x, after, end);
      auto found = schedule.value().next(after, zone).value_or(end);
      if (found != expected && (found < end || expected < end))
        CAF_FAIL("seed " << seed << ": '" << x.text() << "' after "
                         << zone.format(after) << " in " << name << ": "
                         << zone.format(found) << ", not "
                         << zone.format(expected));
      count += expected < end;
      // Skips some times of schedules that match every second.
      after = expected + pick(rng, 0, 900);
    }
  }
  CAF_CHECK(count > 200 || test::replays());
}

CAF_TEST(anything is read or refused) {
  constexpr std::string_view likely = "0123456789*/,-#?LW @+ \t";
  auto berlin = time_zone::find("Europe/Berlin").value();
  for (auto seed : test::seeds(20'000)) { // COPPICE_SEED=<n> replays one.
    generator rng{seed};
    std::string text = rng() % 2 ? "0 0 1 1 1" : "*/5 8-17 L * FRI#2";
    for (auto n = rng() % 6; n > 0; --n) {
      auto c
        = rng() % 4 ? likely[rng() % likely.size()] : static_cast<char>(rng());
      text.replace(rng() % text.size(), rng() % 2, 1, c);
    }
    auto x = cron_expression::parse(text);
    if (!x) {
      CAF_CHECK(x.error().message.find('\n') == std::string::npos);
      continue;
    }
    auto after = static_cast<int64_t>(rng() >> 30);
    auto next = x.value().next(after, berlin);
    if (next && *next <= after)
      CAF_FAIL("seed " << seed << ": '" << text << "' goes back");
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
