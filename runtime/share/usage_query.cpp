// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/usage_query.hpp"

#include "runtime/text/date_time.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <chrono>

namespace coppice {

namespace {

result<int64_t> parse_usage_day(const std::string& name,
                                const std::string& text, int64_t now_ms) {
  if (auto date = read_date_time(text))
    return (date->local - date->offset.value_or(0)) * 1'000;
  if (auto age = parse_duration(text))
    return now_ms - age.value().count();
  return error{
    ec::invalid_argument,
    name + ": " + in_quotes(text)
      + " is neither a date such as 2026-11-01, nor a duration such as 7d"};
}

result<> set_usage_month(const std::string& text, int64_t now_ms,
                         proto::UsageRequest& out) {
  using namespace std::chrono;
  auto date = read_date_time(text + "-01");
  if (!date && text != "this" && text != "last")
    return error{ec::invalid_argument,
                 "month: " + in_quotes(text)
                   + " is not this, last, or a month such as 2026-11"};
  const year_month_day day{
    floor<days>(sys_seconds{seconds{date ? date->local : now_ms / 1'000}})};
  auto month = day.year() / day.month() - months{text == "last" ? 1 : 0};
  auto ms_of
    = [](sys_days x) { return milliseconds{x.time_since_epoch()}.count(); };
  out.set_since_ms(ms_of(month / 1));
  out.set_until_ms(ms_of(month / last));
  return ok();
}

} // namespace

result<std::vector<std::string>> parse_usage_keys(const std::string& text) {
  std::vector<std::string> out;
  for (auto part : split(text, ',')) {
    auto key = to_lower(trim(part, space_or_tab));
    if (key != "product" && key != "owner" && key != "day" && key != "month")
      return error{ec::invalid_argument,
                   "by: " + in_quotes(key)
                     + " is not product, owner, day or month"};
    if (!std::ranges::contains(out, key))
      out.push_back(std::move(key));
  }
  return out;
}

result<proto::UsageRequest> to_request(const usage_query& x, int64_t now_ms) {
  using namespace std::chrono;
  proto::UsageRequest out;
  auto keys = COPPICE_TRY(parse_usage_keys(x.by));
  if (keys == std::vector<std::string>{"owner"})
    out.set_by_owner(true); // For 0.14.
  if (keys != std::vector<std::string>{"product"})
    out.mutable_by()->Add(keys.begin(), keys.end());
  if (x.month && (x.since || x.until))
    return error{ec::invalid_argument,
                 "month: give either a month or a range of days"};
  if (x.month) {
    COPPICE_TRY(set_usage_month(*x.month, now_ms, out));
    return out;
  }
  auto end = x.until ? COPPICE_TRY(parse_usage_day("until", *x.until, now_ms))
                     : now_ms;
  if (x.until)
    out.set_until_ms(end);
  out.set_since_ms(x.since
                     ? COPPICE_TRY(parse_usage_day("since", *x.since, now_ms))
                     : end - milliseconds{days{30}}.count());
  if (x.until
      && floor<days>(milliseconds{out.since_ms()})
           > floor<days>(milliseconds{end}))
    return error{ec::invalid_argument, "until: it is before the first day"};
  return out;
}

} // namespace coppice
