// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/date_time.hpp"

#include "proto/task.pb.h"
#include "runtime/calendar/time_zones.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/spec/submit_item.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

/// 2036-05-01T10:00:00Z
constexpr int64_t ten = 2'093'248'800;

/// Returns the seconds after `ten`; -1 if *text* is refused.
int64_t after_ten(const std::string& text, rounding how = rounding::up) {
  auto x = time_zone{}.parse(text, how);
  return x ? x.value() - ten : -1;
}

/// Parses *text* as a task's `notBefore` in JSON. Returns the milliseconds
/// after `ten`; -1 if *text* is refused.
int64_t start_of(const std::string& text) {
  proto::TaskSpec spec;
  if (!from_json(R"({"notBefore": ")" + text + R"("})", spec))
    return -1;
  proto::SubmitCommand::Item item;
  describe_spec(spec, item);
  return item.not_before_ms() - ten * 1'000;
}

} // namespace

CAF_TEST(each spelling of RFC 3339 is a date) {
  for (auto text : {"2036-05-01T10:00:00Z", "2036-05-01t10:00:00z",
                    "2036-05-01 10:00:00-00:00", "2036-05-01T10:00:00.000Z",
                    "2036-05-01T12:00:00.0+02:00", "2036-05-01T09:59:60Z",
                    "2036-04-30T23:59:60-10:00"}) {
    CAF_CHECK(after_ten(text) == 0);
    CAF_CHECK(start_of(text) == 0);
  }
}

CAF_TEST(a fraction never makes a start early) {
  for (auto text : {"2036-05-01T10:00:00.250000+00:00", "2036-05-01 10:00:00.9",
                    "2036-05-01T10:00:00,5Z",
                    "2036-05-01T10:00:00.00000000000000000000001Z"}) {
    CAF_CHECK(after_ten(text) == 1);
    CAF_CHECK(after_ten(text, rounding::down) == 0);
  }
  CAF_CHECK(start_of("2036-05-01T10:00:00.25Z") == 250);
  CAF_CHECK(start_of("2036-05-01T10:00:00.0001Z") == 1);
}

CAF_TEST(only seconds have a fraction) {
  for (auto text :
       {"2036-05-01.5", "2036-05-01T10:00.5", "2036-05-01T10:00:00.",
        "2036-05-01T10:00:00.Z", "2036-05-01T10:00+01:00.5",
        "2036-05-01T10:00:00.1.2", "2036-02-30T10:00:00.1Z"})
    CAF_CHECK(!read_date_time(text));
  CAF_CHECK(start_of("2036-05-01 10:00:00") == -1);
}
