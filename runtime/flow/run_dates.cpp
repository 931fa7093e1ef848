// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/run_dates.hpp"

#include "runtime/flow/flow_start.hpp"
#include "runtime/text/spelling.hpp"

#include <chrono>
#include <cstdint>

namespace coppice {

namespace {

std::chrono::sys_days day_of_local(int64_t local) {
  return std::chrono::floor<std::chrono::days>(
    std::chrono::sys_seconds{std::chrono::seconds{local}});
}

/// Returns the moment at the same time of day, some months and days away.
int64_t step_in_calendar(const time_zone& zone, int64_t moment,
                         const date_form& x) {
  using namespace std::chrono;
  auto local = zone.to_local(moment);
  auto from = day_of_local(local);
  auto date = year_month_day{from} + months{x.months};
  if (!date.ok())
    date = date.year() / date.month() / last;
  auto to = sys_days{date} + days{x.days};
  auto out = zone.from_local(local + seconds{to - from}.count());
  // Where clocks skip the last hour of a day, that hour is still on that day.
  return day_of_local(zone.to_local(out)) > to ? out - 1 : out;
}

std::string render_date(const time_zone& zone, int64_t moment,
                        const date_form& x) {
  if (x.months != 0 || x.days != 0)
    moment = step_in_calendar(zone, moment, x);
  return zone.format(moment + x.seconds, std::string{x.format});
}

} // namespace

result<std::string> date_value(const proto::FlowRun& run, const date_form& x) {
  auto zone = COPPICE_TRY(zone_of(run));
  return render_date(zone, run.scheduled().seconds(), x);
}

result<std::string> date_value_in_job(const proto::FlowRun& run,
                                      const date_form& x) {
  auto own = run.parameters().find(std::string{x.base});
  if (own == run.parameters().end())
    return date_value(run, x);
  auto clock = COPPICE_TRY(zone_of(run));
  auto moment = clock.parse(own->second);
  if (!moment && x.base == "time")
    moment = clock.parse(clock.format(run.scheduled().seconds(), "%Y-%m-%dT")
                         + own->second);
  if (!moment)
    return error{ec::invalid_argument,
                 "the parameter " + in_quotes(x.base) + " is "
                   + in_quotes(own->second)
                   + "; to shift or format it, give it as "
                   + (x.base == "date" ? "2026-12-24" : "18:00")};
  return render_date(clock, moment.value(), x);
}

} // namespace coppice
