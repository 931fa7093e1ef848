// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/calendar/time_zones.hpp"

#include <caf/test/unit_test.hpp>

#include <limits>
#include <string>

using namespace coppice;

namespace {

time_zone find(const char* name) {
  return time_zone::find(name).value();
}

} // namespace

CAF_TEST(zones are found in other spellings) {
  for (auto name : {"Europe/Berlin", "europe/berlin", "Europe/berlin",
                    "Europe/Berlin ", "EUROPE/BERLIN\r\n"})
    CAF_CHECK(find(name).name() == "Europe/Berlin");
  CAF_CHECK(find("America/New York").name() == "America/New_York");
  for (auto name : {"", " ", "UTC", "utc"})
    CAF_CHECK(find(name).name() == "UTC");
  CAF_CHECK(time_zone{}.name() == "UTC");
}

CAF_TEST(an unknown zone is told with the one that was meant) {
  auto is = [](const std::string& name, const std::string& hint) {
    auto x = time_zone::find(name);
    CAF_REQUIRE(!x);
    CAF_CHECK(x.error().message
              == "there is no time zone '" + name + "'; " + hint);
  };
  is("Europe/Berln", "did you mean 'Europe/Berlin'?");
  is("Berlin", "did you mean 'Europe/Berlin'?");
  is("new york", "did you mean 'America/New_York'?");
  // None of them is a typo of an existing zone.
  for (auto name : {"PST", "GMT+2", "+02:00", "Mars/Phobos"})
    is(name, "write a place, such as 'Europe/Berlin'");
}

CAF_TEST(names do not leave the folder of zones) {
  for (auto name :
       {"../../../etc/passwd", "/etc/passwd", "/usr/share/zoneinfo/UTC",
        "file:/etc/localtime", "libc:localtime", "Europe/../Europe/Berlin",
        "Europe", "localtime", "right/UTC", "zone.tab", "Fixed/UTC+01:00:00"})
    CAF_CHECK(!time_zone::find(name));
  using namespace std::string_literals;
  CAF_CHECK(!time_zone::find("Europe/Berlin\0x"s));
}

CAF_TEST(moments are rendered and read) {
  auto berlin = find("Europe/Berlin");
  auto is = [&](const char* text, const char* expected) {
    auto x = berlin.parse(text);
    if (!x || berlin.format(x.value()) != expected)
      CAF_FAIL(text << " is not " << expected);
  };
  is("2026-12-24", "2026-12-24T00:00:00+01:00");
  is("2026-12-24 18:00", "2026-12-24T18:00:00+01:00");
  is("2026-12-24T18:00:30", "2026-12-24T18:00:30+01:00");
  is("2026-12-24T18:00:30Z", "2026-12-24T19:00:30+01:00");
  is("2026-07-24 18:00-05:00", "2026-07-25T01:00:00+02:00");
  is("2026-03-29 02:30", "2026-03-29T03:00:00+02:00");
  is("2026-10-25 02:30", "2026-10-25T02:30:00+02:00");
  for (auto text : {"", "tomorrow", "2026-02-30", "18:00", "2026-12-24 ",
                    "2026-12-24 25:00", "24.12.2026"})
    CAF_CHECK(!berlin.parse(text));
  CAF_CHECK(time_zone{}.format(0) == "1970-01-01T00:00:00+00:00");
  CAF_CHECK(time_zone{}.local_text(-1) == "1969-12-31T23:59:59");
}

CAF_TEST(an hour is repeated in autumn) {
  auto berlin = find("Europe/Berlin");
  auto repeated = [&](const char* text) {
    return berlin.is_repeated(berlin.parse(text).value());
  };
  CAF_CHECK(!repeated("2026-10-25T02:00:00+02:00"));
  CAF_CHECK(!repeated("2026-10-25T02:59:59+02:00"));
  CAF_CHECK(repeated("2026-10-25T02:00:00+01:00"));
  CAF_CHECK(repeated("2026-10-25T02:59:59+01:00"));
  CAF_CHECK(!repeated("2026-10-25T03:00:00+01:00"));
  auto second = berlin.parse("2026-10-25T02:30:00+01:00").value();
  CAF_CHECK(berlin.abbreviation(second) == "CET");
  CAF_CHECK(berlin.abbreviation(second - 3'600) == "CEST");
}

CAF_TEST(moments out of range do no harm) {
  auto berlin = find("Europe/Berlin");
  for (auto x : {std::numeric_limits<int64_t>::min(),
                 std::numeric_limits<int64_t>::max()}) {
    CAF_CHECK(!berlin.format(x).empty());
    CAF_CHECK(!berlin.is_repeated(berlin.from_local(x)));
    berlin.latest_local(x);
    berlin.next_change(x);
  }
}
