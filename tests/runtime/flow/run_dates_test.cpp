// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/run_dates.hpp"

#include "runtime/fill/placeholders.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/flow/flow_values.hpp"

#include <caf/test/unit_test.hpp>

#include <initializer_list>
#include <string>
#include <utility>

using namespace coppice;

namespace {

proto::FlowRun run_due(const char* when, const char* zone = "") {
  proto::FlowRun x;
  x.set_zone(zone);
  x.mutable_scheduled()->set_seconds(zone_of(x).value().parse(when).value());
  return x;
}

std::string shown_date(const proto::FlowRun& run, const char* form) {
  auto x = date_value_in_job(run, parse_date_form(form).value());
  return x ? x.value() : x.error().message;
}

proto::Flow flow_with_words(std::initializer_list<const char*> words) {
  proto::Flow x;
  x.add_jobs()->set_name("a");
  for (auto* word : words)
    x.mutable_jobs(0)->mutable_task()->mutable_exec()->add_argv(word);
  return x;
}

} // namespace

CAF_TEST(dates and times are shifted and formatted) {
  auto run = run_due("2028-03-31 00:30");
  for (auto [form, text] : {std::pair{"date", "2028-03-31"},
                            {"time", "00:30"},
                            {"date+1d", "2028-04-01"},
                            {"date - 2w", "2028-03-17"},
                            {"date - 1mo", "2028-02-29"},
                            {"date - 1y:%Y", "2027"},
                            {"date - 1h", "2028-03-30"},
                            {"time - 31m", "23:59"},
                            {"time + 5s : %H:%M:%S", "00:30:05"},
                            {"date:%a, %-m/%d %j%%", "Fri, 3/31 091%"}})
    CAF_CHECK_EQUAL(shown_date(run, form), text);
}

CAF_TEST(days follow the calendar and hours elapse when clocks change) {
  auto spring = run_due("2026-03-30 00:30", "Europe/Berlin");
  CAF_CHECK_EQUAL(shown_date(spring, "date - 1d:%F %R%z"),
                  "2026-03-29 00:30+0100");
  CAF_CHECK_EQUAL(shown_date(spring, "date - 24h:%F %R"), "2026-03-28 23:30");
  auto autumn = run_due("2026-10-25 23:30", "Europe/Berlin");
  CAF_CHECK_EQUAL(shown_date(autumn, "date - 1d"), "2026-10-24");
  // Here the clocks skipped the last hour of June 19.
  auto late = run_due("2009-06-20 23:30", "Asia/Dhaka");
  CAF_CHECK_EQUAL(shown_date(late, "date - 1d"), "2009-06-19");
}

CAF_TEST(a parameter with the same name is what gets shifted) {
  auto run = run_due("2026-12-24 12:00", "America/New_York");
  auto& parameters = *run.mutable_parameters();
  parameters["date"] = "2020-03-01";
  parameters["time"] = "06:00";
  CAF_CHECK_EQUAL(shown_date(run, "date - 1d"), "2020-02-29");
  CAF_CHECK_EQUAL(shown_date(run, "time + 1h"), "07:00");
  parameters["date"] = "soon";
  CAF_CHECK(shown_date(run, "date:%Y").starts_with("the parameter 'date' is"));
}

CAF_TEST(other braces stay text and mistaken forms are found) {
  for (auto* x :
       {"{{.Names}}", "{{json .}}", "{{date \"2006\"}}", "{{ date | iso }}",
        "{{date: 1}}", "{{dates - 1d}}", "{{{{date - 1}}"}) {
    CAF_CHECK(!cut_at_placeholders(x).front().is_name);
    CAF_CHECK(check_new_values(flow_with_words({x})));
  }
  for (auto* x : {"{{date - 1}}", "{{date - 1m}}", "{{date:YYYYMMDD}}",
                  "{{time:%Q}}", "{{date:%}}", "{{date + 10000d}}"})
    CAF_CHECK(!check_new_values(flow_with_words({x})));
  CAF_CHECK(!check_new_values(flow_with_words({"{{date", "-", "1", "day}}"})));
}

CAF_TEST(every use of the date needs the zone) {
  proto::FlowRun run;
  *run.mutable_flow() = flow_with_words({"{{run}}", "{{{{date}}"});
  CAF_CHECK(!needs_zone(run));
  auto& inner = *run.add_flows() = flow_with_words({"{{ date - 1d }}"});
  CAF_CHECK(needs_zone(run));
  inner = flow_with_words({});
  inner.mutable_jobs(0)->mutable_task()->mutable_exec()->set_script("true");
  CAF_CHECK(needs_zone(run));
}
