// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/schedule.hpp"

#include "runtime/event/event_data.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/text/date_time.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/trigger/event_condition.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

constexpr int64_t day_s = 86'400;

/// Length of the first span that `last` looks back over.
constexpr int64_t first_span_s = 60;

/// Factor by which each further span is longer.
constexpr int64_t span_growth = 8;

constexpr size_t max_calendar_bytes = 64;

error refuse(const char* key, const std::string& what) {
  return {ec::invalid_argument, std::string{key} + ": " + what};
}

/// Returns the day of a local time, counted from 1970-01-01.
int64_t day_of(int64_t local) {
  return (local - (local % day_s + day_s) % day_s) / day_s;
}

result<int64_t> read_day(const std::string& text) {
  auto read = read_date_time(text);
  if (!read || read->has_time)
    return error{ec::invalid_argument,
                 in_quotes(text) + " is not a date; write it as 2026-12-25"};
  return day_of(read->local);
}

} // namespace

result<schedule> schedule::make(const proto::Schedule& x,
                                const calendar_finder& find) {
  schedule out;
  auto zone = time_zone::find(x.zone());
  if (!zone)
    return refuse("zone", zone.error().message);
  out.zone_ = std::move(zone.value());
  for (auto& text : x.cron())
    COPPICE_TRY(out.add_cron(text));
  if (x.has_every()) {
    auto interval = to_milliseconds(x.every()).count();
    if (interval < 1'000 || interval % 1'000 != 0)
      return refuse("every", "must be whole seconds, at least one");
    out.interval_ = interval / 1'000;
  }
  for (auto& text : x.at()) {
    auto point = out.zone_.parse(text);
    if (!point)
      return refuse("at", point.error().message);
    out.points_.insert(point.value());
  }
  for (auto& name : x.on())
    if (auto okay = check_event(name); !okay)
      return refuse("on", okay.error().message);
  for (auto& text : x.when())
    if (auto okay = check_event_condition(text); !okay)
      return refuse("when", okay.error().message);
  if (!x.when().empty() && x.on().empty())
    return refuse("when", "needs 'on', which names the events");
  out.has_events_ = !x.on().empty();
  if (!out.has_events_ && out.crons_.empty() && out.interval_ == 0
      && out.points_.empty())
    return refuse("cron", "is missing; set 'cron', 'every', 'at' or 'on'");
  for (auto& name :
       std::set<std::string>{x.except().begin(), x.except().end()}) {
    auto* calendar = find(name);
    if (!calendar)
      return refuse("except", "there is no calendar " + in_quotes(name));
    for (auto& text : calendar->dates())
      if (auto day = read_day(text))
        out.free_days_.insert(day.value());
  }
  return out;
}

result<> schedule::add_cron(const std::string& text) {
  auto parsed = cron_expression::parse(text);
  if (!parsed)
    return refuse("cron", parsed.error().message);
  auto& x = parsed.value();
  auto zone = x.zone().empty() ? zone_ : time_zone::find(x.zone());
  if (!zone)
    return refuse("cron", zone.error().message);
  crons_.push_back({std::move(x), std::move(zone.value())});
  return ok();
}

void schedule::begin_after(int64_t since, const std::vector<int64_t>& kept) {
  for (auto time : kept)
    if (time <= since && next(time - 1) == time)
      kept_.insert(time);
  since_ = since;
}

std::optional<int64_t> schedule::next(int64_t after) const {
  if (auto time = kept_.upper_bound(after); time != kept_.end())
    return *time;
  after = std::max(after, since_);
  while (auto found = next_time(after)) {
    auto day = day_of(zone_.to_local(*found));
    if (!free_days_.contains(day))
      return found;
    auto next_day = zone_.from_local((day + 1) * day_s);
    after = std::max(*found, next_day - 1);
  }
  return std::nullopt;
}

result<> schedule::check_use() const {
  if (next(0) || (has_events_ && crons_.empty() && points_.empty()))
    return ok();
  return refuse("cron", "it never runs, because there is no such date");
}

std::optional<int64_t> schedule::next_time(int64_t after) const {
  std::optional<int64_t> out;
  auto offer = [&out](std::optional<int64_t> x) {
    if (x && (!out || *x < *out))
      out = x;
  };
  for (auto& x : crons_)
    offer(x.times.next(after, x.zone));
  if (interval_ > 0)
    offer((after / interval_ + 1) * interval_);
  if (auto point = points_.upper_bound(after); point != points_.end())
    offer(*point);
  return out;
}

std::vector<int64_t> schedule::last(int64_t after, int64_t until,
                                    size_t most) const {
  std::vector<int64_t> out;
  if (until <= after || most == 0)
    return out;
  for (auto span = first_span_s;; span *= span_growth) {
    auto from = until - after > span ? until - span : after;
    out.clear();
    for (auto x = next(from); x && *x <= until; x = next(*x))
      out.push_back(*x);
    if (out.size() >= most || from == after)
      break;
  }
  if (out.size() > most)
    out.erase(out.begin(), out.end() - static_cast<ptrdiff_t>(most));
  return out;
}

std::string show_time(const time_zone& zone, int64_t seconds) {
  auto out = zone.local_text(seconds);
  out[10] = ' ';
  if (out.ends_with(":00"))
    out.resize(out.size() - 3);
  return out + " " + zone.abbreviation(seconds);
}

result<> check_calendar(const proto::Calendar& x) {
  if (!is_name(x.name(), max_calendar_bytes))
    return error{
      ec::invalid_argument,
      in_quotes(x.name())
        + " is not a valid calendar name; use 1 to 64 letters, digits, "
          ". _ and -"};
  COPPICE_TRY(check_product_name(x.product()));
  for (auto& text : x.dates())
    if (auto day = read_day(text); !day)
      return error{ec::invalid_argument,
                   "calendar." + x.name() + ".dates: " + day.error().message};
  return ok();
}

result<> expect_zones(const proto::Schedule& x, const std::string& where) {
  auto okay = expect_zone(x.zone(), where);
  for (auto& text : x.cron())
    if (okay && text.find('=') != std::string::npos)
      if (auto parsed = cron_expression::parse(text))
        okay = expect_zone(parsed.value().zone(), where);
  return okay;
}

} // namespace coppice
