// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/calendar/cron.hpp"

#include "tests/runtime/trigger/schedule_times.hpp"

#include <caf/test/unit_test.hpp>

#include <limits>
#include <string>

using namespace coppice;

namespace {

/// Checks that two schedules have the same times, across changes of the clock
/// and in a leap year.
void same(const std::string& text, const std::string& other) {
  for (auto start : {"2026-03-28 12:00", "2026-10-24 12:00", "2028-02-27"})
    if (test::next_times(text, "Europe/Berlin", test::moment(start), 40)
        != test::next_times(other, "Europe/Berlin", test::moment(start), 40))
      CAF_FAIL("'" << text << "' is not '" << other << "' after " << start);
}

/// Returns the days of 2026 that a schedule matches, e.g. "1-30 2-27".
std::string days(const std::string& text) {
  time_zone utc;
  std::string result;
  auto end = test::moment("2027-01-01");
  for (auto at : test::next_times(text, "UTC", test::moment("2025-12-31"), 60))
    if (at < end)
      result += (result.empty() ? "" : " ") + utc.local_text(at).substr(5, 5);
  return result;
}

void refused(const std::string& text, const std::string& why) {
  auto expected = "'" + text + "': " + why;
  if (auto error = test::schedule_error(text); error != expected)
    CAF_FAIL("expected: " << expected << "\nfound:    " << error);
}

} // namespace

// -- what is taken ------------------------------------------------------------

CAF_TEST(there are other ways to write the same) {
  same("0/5  *  *  *  *", "*/5 * * * *");
  same("5/10 * * * *", "5-59/10 * * * *");
  same("-*/15 * * * *", "*/15 * * * *");
  same("@every_minute", "* * * * *");
  same("@midnight", "0 0 * * *");
  same("*/15,3 * * * *", "*/15,3-3 * * * *");
  same("45 7 * * Thursday", "45 7 * * 4");
  same("0 0 1 January *", "0 0 1 1 *");
  same("0 9 * * MON-FRI/2", "0 9 * * mon,Wed,fRI");
  same("0 0 * * 0-7", "0 0 * * *");
  same(" 30\t2 * * * \r\n", "30 2 * * *");
}

CAF_TEST(ranges go on behind the last value) {
  same("0 0 * * FRI-MON", "0 0 * * 5,6,0,1");
  same("36 0-23 * * FRI-SUN", "36 0-23 * * 5,6,7");
  same("0 0 * * MON-SUN", "0 0 * * *");
  same("0 0 * * 7-2", "0 0 * * 0,1,2");
  same("* 22-6 * * *", "* 22,23,0,1,2,3,4,5,6 * * *");
  same("*/10 23-5 * * *", "*/10 23,0-5 * * *");
  same("0 23-5 * * *", "0 0-5,23 * * *");
  same("0 22-6/4 * * *", "0 22,2,6 * * *");
  same("50-10/10 3 * * *", "50,0,10 3 * * *");
  same("0 0 1 NOV-FEB *", "0 0 1 11,12,1,2 *");
}

CAF_TEST(a second may stand in front and a year behind) {
  same("0 30 2 * * *", "30 2 * * *");
  same("00 59 07 * * 0-6", "59 7 * * *");
  same("0 0 7 1/1 * ? *", "0 7 * * *");
  same("0 0 12 15W * ?", "0 12 15W * *");
  same("0 12 15W * ? *", "0 12 15W * *");
  same("0 0 ? * ?", "0 0 * * *");
  same("0 0 12 ? * MON-FRI", "0 12 * * 1-5");
  auto times = test::next_times("0,30 * * * * *", "UTC", 0, 3);
  CAF_CHECK(times[0] == 30);
  CAF_CHECK(times[1] == 60);
  CAF_CHECK(times[2] == 90);
}

CAF_TEST(days are counted from both ends of a month) {
  auto is = [](const char* text, const std::string& expected) {
    auto found = days(text);
    if (!found.starts_with(expected))
      CAF_FAIL("'" << text << "': " << found << ", not " << expected);
  };
  is("0 0 L * *", "01-31 02-28 03-31 04-30");
  is("0 0 L-3 * *", "01-28 02-25 03-28 04-27");
  is("0 0 1,L * *", "01-01 01-31 02-01 02-28");
  is("0 0 LW * *", "01-30 02-27 03-31 04-30 05-29");
  is("0 0 15W * *", "01-15 02-16 03-16 04-15 05-15 06-15 07-15 08-14");
  is("0 0 1W * *", "01-01 02-02 03-02 04-01 05-01 06-01 07-01 08-03");
  is("0 0 31W * *", "01-30 03-31 05-29 07-31");
  is("0 17 * * 5L", "01-30 02-27 03-27 04-24");
  is("0 0 * * FRIL", "01-30 02-27 03-27 04-24");
  is("0 0 * * MON#1", "01-05 02-02 03-02 04-06");
  is("0 0 * * 1#5", "03-30 06-29 08-31 11-30");
  is("0 0 * * SUN#1,wed#l", "01-04 01-28 02-01 02-25");
}

CAF_TEST(one of two days is enough unless one begins with a star) {
  CAF_CHECK(days("0 0 13 1,2 FRI")
            == "01-02 01-09 01-13 01-16 01-23 01-30 02-06 02-13 02-20 02-27");
  CAF_CHECK(days("0 0 */12 1,2 FRI") == "02-13");
  CAF_CHECK(days("0 0 13 1,2 */5") == "02-13");
}

CAF_TEST(an interval counts from 1970) {
  auto next = [](const char* text, int64_t after) {
    return test::next_times(text, "Europe/Berlin", after, 1).at(0);
  };
  CAF_CHECK(next("@every 1h30m", 0) == 5'400);
  CAF_CHECK(next("@every 1h30m", 5'399) == 5'400);
  CAF_CHECK(next("@every 1h30m", 5'400) == 10'800);
  CAF_CHECK(next("@every 1h30m", -1) == 0);
  CAF_CHECK(next("@every 1h30m", -5'401) == -5'400);
}

CAF_TEST(a zone may stand in front) {
  auto zone = [](const char* text) {
    return cron_expression::parse(text).value().zone();
  };
  CAF_CHECK(zone("CRON_TZ=America/Santiago 0 19 * * 1-5")
            == "America/Santiago");
  CAF_CHECK(zone("TZ=America/New_York 0 9 * * *") == "America/New_York");
  CAF_CHECK(zone("TZ=Asia/Tokyo @daily") == "Asia/Tokyo");
  CAF_CHECK(zone("0 9 * * *") == "");
  same("TZ=America/New_York 0 9 * * *", "0 9 * * *");
}

CAF_TEST(some schedules never come) {
  constexpr auto last = std::numeric_limits<int64_t>::max();
  for (auto text : {"0 0 31 2 *", "* * 30 2 *", "0 0 31 4,6,9,11 *", "@reboot"})
    CAF_CHECK(test::next_times(text, "Europe/Berlin", 0, 1).empty());
  CAF_CHECK(cron_expression::parse("@reboot").value().is_reboot());
  CAF_CHECK(!cron_expression::parse("0 0 31 2 *").value().is_reboot());
  CAF_CHECK(test::next_times("* * * * *", "UTC", last, 1).empty());
  CAF_CHECK(!test::next_times("* * * * *", "UTC", -last - 1, 1).empty());
  // The longest possible wait, across 2100, which is not a leap year.
  auto monday
    = test::next_times("0 0 29 2 +MON", "UTC", test::moment("2072-03-01"), 1);
  CAF_CHECK(time_zone{}.local_text(monday.at(0)) == "2112-02-29T00:00:00");
}

// -- what is refused ----------------------------------------------------------

CAF_TEST(a wrong value is told with what may stand there) {
  refused("30 25 * * *", "the hour is 0 to 23, not 25");
  refused("0 24 * * *", "the hour is 0 to 23, not 24");
  refused("60 * * * *", "the minute is 0 to 59, not 60");
  refused("0 0 32 * *", "the day of the month is 1 to 31, not 32");
  refused("0 0 * * 8-9", "the day of the week is 0 to 7 or SUN to SAT, not 8");
  refused("0 4,17 * * tues", "the day of the week is 0 to 7 or SUN to SAT, not"
                             " 'tues'; did you mean TUE?");
  refused("0 0 * MON *", "the month is 1 to 12 or JAN to DEC, not 'MON'; the"
                         " day of the week is the last field");
  refused("00 7:30 * * *",
          "the hour is 0 to 23, not '7:30'; write the minute first: '30 7'");
  refused("0 0 1,,2 * *", "there is an extra comma in '1,,2'");
  refused("1, * * * *", "there is an extra comma in '1,'");
  refused("*/x * * * *", "a step is a number of at least 1, not 'x'");
  refused("0-59/0 * * * *", "a step is a number of at least 1, not '0'");
  refused("*/90 * * * *", "a step of the minute is at most 60, not 90; for"
                          " longer intervals use e.g. '@every 90m'");
  refused("0 0 * * FRI#6", "# takes 1 to 5 or L, not '6'");
  refused("0 0 1-15W * *", "W applies to a single day, not '1-15'");
}

CAF_TEST(a wrong number of fields is told) {
  std::string five = ", not five: minute, hour, day of the month, month and day"
                     " of the week, e.g. '30 7 * * *' for 7:30 each day";
  refused("0 3 * *", "it has 4 fields" + five);
  refused("* * * *", "it has 4 fields" + five);
  refused("7:30", "it has 1 field" + five);
  refused("", "the schedule is empty; write e.g. '30 7 * * *' for 7:30 each"
              " day");
  refused("0 2 * * * root /bin/true", "a schedule ends with the day of the"
                                      " week; remove 'root' and everything"
                                      " after it");
  refused("@daily /bin/true", "nothing may follow '@daily'");
  refused("cron(0 12 * * ? *)", "write only what is inside the brackets");
  CAF_CHECK(test::schedule_error("0 2 * * *\n0 3 * * *")
            == "'0 2 * * *?0 3 * * *': it has several lines; write each"
               " schedule separately");
}

CAF_TEST(what copying left behind is told) {
  refused("\\* \\* \\* \\* \\*", "it contains a backslash; type '* * * * *'");
  refused("*/5 8–17 * * 1–5",
          "it contains a dash in place of a hyphen; type '*/5 8-17 * * 1-5'");
  refused("*/5\u00a0* * * *",
          "it contains a no-break space; type '*/5 * * * *'");
  refused("“0 2 * * *”", "it contains a quote; type '0 2 * * *'");
}

CAF_TEST(what means different things is refused) {
  refused("H/15 * * * *", "'H' leaves the minute to chance; write a fixed "
                          "value, and set 'jitter' to spread the load");
  refused("0~59 * * * *", "'0~59' leaves the minute to chance; write a fixed "
                          "value, and set 'jitter' to spread the load");
  refused("59 59 23 31 12 * 2035", "a schedule cannot name a year, such as"
                                   " '2035'; for one point in time use 'at'");
  refused("0 0 12 ? * 2-6", "the day of the week 2 is MON in Quartz and TUE in"
                            " cron; write the name");
  refused("0 9 * * 1-5 *", "with six fields, seconds come first; remove the"
                           " last '*', or write the month by name");
  refused("0 0 * * L", "L alone is Saturday to some programs; write SAT, or"
                       " FRI#L for the last Friday");
  refused("0 0 * * 1/2", "a step needs a range of days, such as MON-FRI/2");
  refused("0 0 25-5 * *", "'25-5' runs backwards; for days around the end of a"
                          " month write e.g. 25-31,1-5");
}

CAF_TEST(wrong intervals and names are told) {
  refused("@DAILY", "there is no '@DAILY'; did you mean '@daily'?");
  refused("@every 500ms", "an interval must be whole seconds, from 1s to"
                          " 3653d");
  refused("@every", "@every takes one duration, e.g. '@every 1h30m'");
  CAF_CHECK(!cron_expression::parse("@every 1.5h"));
}

CAF_TEST(long texts are refused) {
  std::string text = "0 0 * * *";
  text.resize(1'024, ' ');
  CAF_CHECK(cron_expression::parse(text));
  CAF_CHECK(!cron_expression::parse(text + " "));
}
