// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/duration.hpp"
#include "tests/runtime/trigger/schedule_times.hpp"

#include <caf/test/unit_test.hpp>

#include <chrono>
#include <string>

using namespace coppice;

namespace {

/// A schedule from a public crontab, and the gaps between its next six times,
/// starting at noon (UTC) before a change of the clock. Debian 12's cron starts
/// its commands at these times.
struct crontab_schedule {
  const char* text;
  const char* berlin_spring;
  const char* berlin_autumn;
  const char* utc_spring;
  const char* utc_autumn;
};

constexpr crontab_schedule schedules[] = {
  {"* * * * *", "6*1m", "6*1m", "6*1m", "6*1m"},
  {"*/15 * * * *", "6*15m", "6*15m", "6*15m", "6*15m"},
  {"0 * * * *", "6*1h", "6*1h", "6*1h", "6*1h"},
  {"0 2 * * *", "13h 23h 4*1d", "12h 1d1h 4*1d", "14h 5*1d", "14h 5*1d"},
  {"*/10 * * * *", "6*10m", "6*10m", "6*10m", "6*10m"},
  {"0 3 * * *", "13h 5*1d", "14h 5*1d", "15h 5*1d", "15h 5*1d"},
  {"*/30 * * * *", "6*30m", "6*30m", "6*30m", "6*30m"},
  {"0 4 * * *", "14h 5*1d", "15h 5*1d", "16h 5*1d", "16h 5*1d"},
  {"*/1 * * * *", "6*1m", "6*1m", "6*1m", "6*1m"},
  {"30 * * * *", "30m 5*1h", "30m 5*1h", "30m 5*1h", "30m 5*1h"},
  {"0 0 * * 0", "11h 6d23h 4*7d", "10h 7d1h 4*7d", "12h 5*7d", "12h 5*7d"},
  {"0 */2 * * *", "1h 5*2h", "6*2h", "6*2h", "6*2h"},
  {"30 2 * * *", "13h 23h30m 4*1d", "12h30m 1d1h 4*1d", "14h30m 5*1d",
   "14h30m 5*1d"},
  {"10 02 * * *", "13h 23h10m 4*1d", "12h10m 1d1h 4*1d", "14h10m 5*1d",
   "14h10m 5*1d"},
  {"0 2 * * 7", "13h 6d23h 4*7d", "12h 7d1h 4*7d", "14h 5*7d", "14h 5*7d"},
  {"0 1-5 * * *", "12h 3*1h 20h 1h", "11h 1h 2h 2*1h 20h", "13h 4*1h 20h",
   "13h 4*1h 20h"},
  {"1,31 0-5 * * *", "11h1m 3*30m 29m 1m", "10h1m 5*30m", "12h1m 5*30m",
   "12h1m 5*30m"},
  {"55 22,23,0,1,2 * * *", "9h55m 3*1h 5m 19h55m", "8h55m 4*1h 21h",
   "10h55m 4*1h 20h", "10h55m 4*1h 20h"},
  {"0,10,20,30,40,50 0,1,2 * * 0", "11h 5*10m", "10h 5*10m", "12h 5*10m",
   "12h 5*10m"},
  {"*/10 1,4-5 * * *", "12h 5*10m", "11h 5*10m", "13h 5*10m", "13h 5*10m"},
  {"23 0-23/2 * * *", "1h23m 5*2h", "23m 5*2h", "23m 5*2h", "23m 5*2h"},
  {"00 */2 * * 0", "11h 3h 4*2h", "10h 2h 1h 3*2h", "12h 5*2h", "12h 5*2h"},
  {"00 1,2,3,5,6,7,9,10,11,13,14,15,17,18,19,21,22,23 * * *", "2*1h 2h 2*1h 2h",
   "1h 2h 2*1h 2h 1h", "3*1h 2h 2*1h", "3*1h 2h 2*1h"},
  {"*/7 * * * *", "6*7m", "6*7m", "6*7m", "6*7m"},
  {"*/50 * * * *", "50m 10m 50m 10m 50m 10m", "50m 10m 50m 10m 50m 10m",
   "50m 10m 50m 10m 50m 10m", "50m 10m 50m 10m 50m 10m"},
  {"*/45 * * * *", "45m 15m 45m 15m 45m 15m", "45m 15m 45m 15m 45m 15m",
   "45m 15m 45m 15m 45m 15m", "45m 15m 45m 15m 45m 15m"},
  {"*/60 * * * *", "6*1h", "6*1h", "6*1h", "6*1h"},
  {"1-59/5 * * * *", "1m 5*5m", "1m 5*5m", "1m 5*5m", "1m 5*5m"},
  {"2-30/6 * * * *", "2m 4*6m 36m", "2m 4*6m 36m", "2m 4*6m 36m",
   "2m 4*6m 36m"},
  {"0 8-20/2 * * *", "1h 3*2h 11h 2h", "3*2h 13h 2*2h", "4*2h 12h 2h",
   "4*2h 12h 2h"},
  {"1 6 */2 * *", "16h1m 2d 1d 3*2d", "17h1m 3*2d 1d 2d", "18h1m 2d 1d 3*2d",
   "18h1m 3*2d 1d 2d"},
  {"* */2 * * *", "1h 5*1m", "6*1m", "6*1m", "6*1m"},
  {"*/5 8-18 * * *", "6*5m", "6*5m", "6*5m", "6*5m"},
  {"*/5 12-13,18-19,0-3 * * *", "6*5m", "4h 5*5m", "6*5m", "6*5m"},
  {"0,5,10,15,20,25,30,35,41,45,50,55 * * * *", "6*5m", "6*5m", "6*5m", "6*5m"},
  {"*/30 13-22 * * 1-5", "1d23h 5*30m", "2d 5*30m", "2d1h 5*30m", "2d1h 5*30m"},
  {"5 10-15 * * 1-5", "1d20h5m 5*1h", "1d21h5m 5*1h", "1d22h5m 5*1h",
   "1d22h5m 5*1h"},
  {"0 9 * * 3,5", "3d19h 2d 5d 2d 5d 2d", "3d20h 2d 5d 2d 5d 2d",
   "3d21h 2d 5d 2d 5d 2d", "3d21h 2d 5d 2d 5d 2d"},
  {"30 0 * * 1-4", "1d10h30m 3*1d 4d 1d", "1d11h30m 3*1d 4d 1d",
   "1d12h30m 3*1d 4d 1d", "1d12h30m 3*1d 4d 1d"},
  {"* 2 * * *", "1d12h 5*1m", "12h 5*1m", "14h 5*1m", "14h 5*1m"},
  {"0 0 1 * *", "3d10h 30d 31d 30d 2*31d", "7d11h 30d 2*31d 28d 30d23h",
   "3d12h 30d 31d 30d 2*31d", "7d12h 30d 2*31d 28d 31d"},
  {"0 0 1 1,7 *", "94d10h 184d1h 180d23h 184d1h 181d23h 184d1h",
   "68d11h 180d23h 184d1h 181d23h 184d1h 180d23h",
   "94d12h 184d 181d 184d 182d 184d", "68d12h 181d 184d 182d 184d 181d"},
  {"0 1 1 1 *", "278d12h 365d 366d 3*365d", "68d12h 365d 366d 3*365d",
   "278d13h 365d 366d 3*365d", "68d13h 365d 366d 3*365d"},
  {"14 14 14 2 *", "323d1h14m 365d 366d 3*365d", "113d1h14m 365d 366d 3*365d",
   "323d2h14m 365d 366d 3*365d", "113d2h14m 365d 366d 3*365d"},
  {"0 0 * 2 5", "313d11h 3*7d 343d 7d", "103d11h 3*7d 343d 7d",
   "313d12h 3*7d 343d 7d", "103d12h 3*7d 343d 7d"},
  {"59 23 31 12 *", "278d10h59m 365d 366d 3*365d", "68d10h59m 365d 366d 3*365d",
   "278d11h59m 365d 366d 3*365d", "68d11h59m 365d 366d 3*365d"},
  {"0 23 28-31 * *", "10h 23h 2*1d 28d 1d", "4d10h 3*1d 28d 1d",
   "11h 3*1d 28d 1d", "4d11h 3*1d 28d 1d"},
  {"0 0 31 * *", "2d10h 2*61d 31d 61d1h 61d", "6d11h 61d 31d 58d23h 2*61d",
   "2d12h 2*61d 31d 2*61d", "6d12h 61d 31d 59d 2*61d"},
  {"0 0 31 2 *", "never", "never", "never", "never"},
  {"59 23 31 * *", "3d9h59m 2*61d 31d 61d1h 61d",
   "7d10h59m 61d 31d 58d23h 2*61d", "3d11h59m 2*61d 31d 2*61d",
   "7d11h59m 61d 31d 59d 2*61d"},
  {"0 0 31 4,6,9,11 *", "never", "never", "never", "never"},
  {"0 9 1-7 * 1", "1d19h 2d 4*1d", "1d20h 6d 4*1d", "1d21h 2d 4*1d",
   "1d21h 6d 4*1d"},
  {"0 10 8-14 * 6", "6d20h 4d 4*1d", "6d21h 7d 4*1d", "6d22h 4d 4*1d",
   "6d22h 7d 4*1d"},
  {"0 0 13 * 5", "5d10h 7d 3d 4d 2*7d", "5d11h 5*7d", "5d12h 7d 3d 4d 2*7d",
   "5d12h 5*7d"},
  {"0 3 1-7 * 1", "1d13h 2d 4*1d", "1d14h 6d 4*1d", "1d15h 2d 4*1d",
   "1d15h 6d 4*1d"},
  {"0 2 * * mon,wed,fri", "1d12h 2*2d 3d 2*2d", "1d13h 2*2d 3d 2*2d",
   "1d14h 2*2d 3d 2*2d", "1d14h 2*2d 3d 2*2d"},
  {"00 21 * * Mon,Wed,Fri", "2d7h 2*2d 3d 2*2d", "2d8h 2*2d 3d 2*2d",
   "2d9h 2*2d 3d 2*2d", "2d9h 2*2d 3d 2*2d"},
  {"0 2 1 JAN,APR,JUL,OCT *", "3d12h 91d 92d 92d1h 89d23h 91d",
   "68d13h 89d23h 91d 92d 92d1h 90d23h", "3d14h 91d 2*92d 90d 91d",
   "68d14h 90d 91d 2*92d 91d"},
  {"5 4 * jan sun", "280d15h5m 4*7d 336d", "70d15h5m 4*7d 336d",
   "280d16h5m 4*7d 336d", "70d16h5m 4*7d 336d"},
  {"*/30 * * * mon-fri", "1d10h 5*30m", "1d11h 5*30m", "1d12h 5*30m",
   "1d12h 5*30m"},
  {"0 2 * * SUN", "13h 6d23h 4*7d", "12h 7d1h 4*7d", "14h 5*7d", "14h 5*7d"},
  {"47 6 * * 7", "16h47m 5*7d", "17h47m 5*7d", "18h47m 5*7d", "18h47m 5*7d"},
  {"50 8 * * 1-7", "18h50m 5*1d", "19h50m 5*1d", "20h50m 5*1d", "20h50m 5*1d"},
  {"0 3 * * 7", "13h 5*7d", "14h 5*7d", "15h 5*7d", "15h 5*7d"},
  {"05 00 * * *", "11h5m 23h 4*1d", "10h5m 1d1h 4*1d", "12h5m 5*1d",
   "12h5m 5*1d"},
  {"01 00,06,12,18 * * *", "5h1m 6h 5h 3*6h", "4h1m 6h 7h 3*6h", "1m 5*6h",
   "1m 5*6h"},
  {"30 06 * * 1", "1d16h30m 5*7d", "1d17h30m 5*7d", "1d18h30m 5*7d",
   "1d18h30m 5*7d"},
  {"17 *\t* * *", "17m 5*1h", "17m 5*1h", "17m 5*1h", "17m 5*1h"},
  {"25 6\t* * *", "16h25m 5*1d", "17h25m 5*1d", "18h25m 5*1d", "18h25m 5*1d"},
  {" */5  *  *  *  *", "6*5m", "6*5m", "6*5m", "6*5m"},
  {"  01 00  *  *  *", "11h1m 23h 4*1d", "10h1m 1d1h 4*1d", "12h1m 5*1d",
   "12h1m 5*1d"},
  {"*/10 * \t  * * *", "6*10m", "6*10m", "6*10m", "6*10m"},
  {"  0   6 * * *  ", "16h 5*1d", "17h 5*1d", "18h 5*1d", "18h 5*1d"},
  {"@hourly", "6*1h", "6*1h", "6*1h", "6*1h"},
  {"@daily", "11h 23h 4*1d", "10h 1d1h 4*1d", "12h 5*1d", "12h 5*1d"},
  {"@weekly", "11h 6d23h 4*7d", "10h 7d1h 4*7d", "12h 5*7d", "12h 5*7d"},
  {"@monthly", "3d10h 30d 31d 30d 2*31d", "7d11h 30d 2*31d 28d 30d23h",
   "3d12h 30d 31d 30d 2*31d", "7d12h 30d 2*31d 28d 31d"},
  {"@annually", "278d11h 365d 366d 3*365d", "68d11h 365d 366d 3*365d",
   "278d12h 365d 366d 3*365d", "68d12h 365d 366d 3*365d"},
  {"@yearly", "278d11h 365d 366d 3*365d", "68d11h 365d 366d 3*365d",
   "278d12h 365d 366d 3*365d", "68d12h 365d 366d 3*365d"},
};

/// Returns the gaps between the times after *start*, as in `crontab_schedule`.
std::string gaps(const char* text, const char* zone, const char* start) {
  std::string result;
  std::string last;
  auto count = 0;
  auto flush = [&] {
    if (count > 0)
      result += (result.empty() ? "" : " ")
                + (count > 1 ? std::to_string(count) + "*" : "") + last;
  };
  auto before = test::moment(start);
  for (auto at : test::next_times(text, zone, before, 6)) {
    auto gap = format_duration(std::chrono::seconds{at - before});
    if (gap != last) {
      flush();
      count = 0;
    }
    last = gap;
    ++count;
    before = at;
  }
  flush();
  return result.empty() ? "never" : result;
}

} // namespace

CAF_TEST(schedules of public crontabs come as with Debian) {
  auto is = [](const char* text, const char* zone, const char* start,
               const char* expected) {
    auto found = gaps(text, zone, start);
    if (found != expected)
      CAF_FAIL("'" << text << "' in " << zone << " after " << start << ": "
                   << found << ", not " << expected);
  };
  for (auto& x : schedules) {
    is(x.text, "Europe/Berlin", "2026-03-28T12:00Z", x.berlin_spring);
    is(x.text, "Europe/Berlin", "2026-10-24T12:00Z", x.berlin_autumn);
    is(x.text, "UTC", "2026-03-28T12:00Z", x.utc_spring);
    is(x.text, "UTC", "2026-10-24T12:00Z", x.utc_autumn);
  }
}
