// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/backfill/backfill_plan.hpp"

#include "runtime/task/task_id.hpp"
#include "runtime/text/date_time.hpp"
#include "runtime/trigger/firing.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace coppice {

namespace {

constexpr int64_t backfill_day_s = 86'400;

/// Returns the local time at which the day of *local* began.
int64_t midnight_before(int64_t local) {
  return local - (local % backfill_day_s + backfill_day_s) % backfill_day_s;
}

/// Ranks the runs for one due time. The highest is the latest run with the
/// wanted parameters.
auto relevance_of(const earlier_run& x) {
  auto id = parse_task_id(x.run.id());
  auto rank = !x.other_parameter.empty() ? 0 : x.run.has_summary() ? 2 : 1;
  return std::pair{rank, id ? id.value() : task_id{}};
}

/// Returns the entry whose time is nearest to *local*; in a tie, the later one.
/// @pre *times* is not empty.
template <class Map>
auto nearest_time(Map& times, int64_t local) {
  auto later = times.lower_bound({local, false});
  if (later == times.begin())
    return later;
  auto earlier = std::prev(later);
  return later == times.end()
             || local - earlier->first.local < later->first.local - local
           ? earlier
           : later;
}

} // namespace

backfill_plan::backfill_plan(followed_trigger followed, schedule times,
                             backfill_request request, flow_finder find)
  : followed_(std::move(followed)),
    times_(std::move(times)),
    request_(std::move(request)),
    find_(std::move(find)) {
  // nop
}

std::vector<proto::KeyRange> backfill_plan::key_ranges() const {
  std::vector<proto::KeyRange> out;
  auto add_range = [&](const std::string& name) {
    auto& x = out.emplace_back();
    x.set_first(firing_keys_of_day(name, request_.first, zone()));
    // In a key the time follows the date after a 'T', and 'U' sorts after that.
    x.set_end(firing_keys_of_day(name, request_.last, zone()) + 'U');
  };
  add_range(followed_.trigger.name());
  if (followed_.inherits_runs)
    add_range(followed_.trigger.flow());
  return out;
}

result<> backfill_plan::add(const keyed_run& x) {
  used_keys_.insert(x.key());
  auto& flow = followed_.trigger.flow();
  auto time = local_time_of_firing(x.key());
  if (!time
      || (x.has_summary()
          && x.summary().flow() != flow.substr(flow.find('/') + 1)))
    return ok();
  auto run = COPPICE_TRY(compare(x, zone().from_local(time->local)));
  // With other parameters, an inherited run did the work of another trigger.
  auto is_inherited = !is_key_of_trigger(x.key(), followed_.trigger.name());
  if (is_inherited && !run.other_parameter.empty())
    return ok();
  auto [known, is_new]
    = runs_.try_emplace({time->local, time->offset.has_value()}, run);
  if (!is_new && relevance_of(known->second) < relevance_of(run))
    known->second = std::move(run);
  return ok();
}

void backfill_plan::for_each_step(
  const std::function<bool(backfill_step)>& fun) const {
  auto done = request_.first - 1;
  for (auto due = times_.next(done); due && *due <= request_.last;
       due = times_.next(done))
    for (auto& step : steps_of_day(*due)) {
      if (step.due <= done)
        continue;
      done = step.due;
      if (done > request_.last || !fun(std::move(step)))
        return;
    }
}

result<proto::StartFlowRequest> backfill_plan::start(int64_t due) const {
  auto wanted = COPPICE_TRY(parameters_at(due));
  auto& trigger = followed_.trigger;
  proto::StartFlowRequest out;
  out.set_name(trigger.flow());
  out.set_scheduled_ms(due * 1'000);
  out.set_zone(trigger.schedule().zone().empty() ? time_zone{}.name()
                                                 : trigger.schedule().zone());
  for (auto& name : wanted.given)
    (*out.mutable_parameters())[name] = wanted.values[name];
  auto first = firing_key(trigger.name(), due, zone());
  out.set_idempotency_key(first);
  for (uint32_t n = 1; used_keys_.contains(out.idempotency_key()); ++n)
    out.set_idempotency_key(repeated_firing_key(first, n));
  return out;
}

result<earlier_run> backfill_plan::compare(const keyed_run& x,
                                           int64_t due) const {
  if (!x.has_summary())
    return earlier_run{x, {}};
  auto wanted = COPPICE_TRY(parameters_at(due));
  return earlier_run{x, other_parameter(x.summary(), wanted)};
}

result<wanted_parameters> backfill_plan::parameters_at(int64_t due) const {
  // The user's values must not be expanded as templates, so they are added
  // later.
  auto trigger = followed_.trigger;
  for (auto& [name, value] : request_.parameters)
    (*trigger.mutable_with())[name].clear();
  auto spec = COPPICE_TRY(make_firing(trigger, due, find_));
  wanted_parameters out{spec.flow().parameters(), {}};
  for (auto& [name, value] : request_.parameters)
    out.values[name] = value;
  for (auto& [name, value] : trigger.with())
    out.given.insert(name);
  return out;
}

std::vector<backfill_step> backfill_plan::steps_of_day(int64_t due) const {
  auto begin = midnight_before(zone().to_local(due));
  auto end = begin + backfill_day_s;
  // Clocks that go back over midnight return to a day that has ended.
  auto last = std::max(due, zone().from_local(end) - 1);
  std::vector<backfill_step> out;
  std::map<clock_time, size_t> open;
  for (auto at = times_.next(zone().from_local(begin) - 1); at && *at <= last;
       at = times_.next(*at)) {
    open[{zone().to_local(*at), zone().is_repeated(*at)}] = out.size();
    out.push_back({*at, std::nullopt});
  }
  if (request_.again)
    return out;
  auto assign = [&](auto place, const earlier_run& run) {
    out[place->second].earlier = run;
    open.erase(place);
  };
  std::vector<decltype(runs_)::const_iterator> moved;
  for (auto x = runs_.lower_bound({begin, false});
       x != runs_.end() && x->first.local < end; ++x)
    if (auto place = open.find(x->first); place != open.end())
      assign(place, x->second);
    else
      moved.push_back(x);
  for (auto& x : moved)
    if (!open.empty())
      assign(nearest_time(open, x->first.local), x->second);
  return out;
}

} // namespace coppice
