// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that tells people when tasks start.

#include "runtime/dispatch/dispatcher.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Longer time limits are not suggested.
constexpr std::chrono::seconds max_suggested_limit = std::chrono::days{365};

/// Rounds a limit down, so that it still applies when the user has typed it.
std::string describe_limit(std::chrono::seconds x) {
  using namespace std::chrono;
  if (x >= hours{10})
    return std::to_string(floor<hours>(x - minutes{1}).count()) + "h";
  if (x >= minutes{5})
    return std::to_string(floor<minutes>(x - minutes{1}).count()) + "m";
  return std::to_string(x.count()) + "s";
}

std::string describe_span(std::chrono::milliseconds x) {
  return format_duration(std::chrono::ceil<std::chrono::seconds>(x));
}

std::string names_of(const dispatching::worker_list& xs) {
  return join(xs, ",", [](auto* x) { return x->key.node; });
}

std::string describe_held(const resources& x) {
  return x.slots == 0 ? "nothing" : to_string(x);
}

} // namespace

std::vector<std::string> describe_start(const start_forecast& x,
                                        bool is_command) {
  std::vector<std::string> out;
  if (x.starts_in && x.starts_in->count() == 0)
    out.push_back("it is about to start on " + x.node);
  else if (x.starts_in)
    out.push_back(
      (x.is_reserved ? "it starts on "
                     : "it is first in line, and is expected to start on ")
      + x.node + " in " + describe_span(*x.starts_in)
      + ", or earlier if running tasks end before their time limits");
  else if (x.is_reserved)
    out.push_back("its start time on " + x.node
                  + " is unknown: it waits for tasks that have no known end, "
                    "or behind another reservation");
  if (x.passing_limit)
    out.push_back(
      std::string{
        "with a time limit, it would start at once in reserved resources: use "}
      + (is_command ? "--attempt-timeout " : "--timeout ")
      + describe_limit(*x.passing_limit) + " or less");
  return out;
}

start_forecast dispatcher::quota_forecast(queue_reader& queue, uint32_t product,
                                          uint32_t task_class,
                                          const queue_position& at) {
  start_forecast out;
  auto i = classes_.find(task_class);
  if (i == classes_.end())
    return out;
  round_.leases.clear();
  queued_task task{&line_.queue_of(product, task_class, i->second), at};
  auto why = check_quotas(queue, task);
  if (why && why->place)
    out.pool = {why->place->pool->name, why->place->limit};
  out.yields_quota = why && why->is_reserved;
  return out;
}

start_forecast dispatcher::forecast(queue_reader& queue, uint32_t product,
                                    uint32_t task_class,
                                    const queue_position& at) {
  auto out = quota_forecast(queue, product, task_class, at);
  if (!known_class(task_class))
    return out;
  queued_task task{
    &line_.queue_of(product, task_class, classes_.at(task_class)), at};
  if (in_flight(task.id()) || task.queue->shape->is_private_queue)
    return out;
  out.passing_limit = longest_passing_limit(queue, task);
  auto* own = reservation_of(task);
  if (!own && !is_first_in_line(queue, task))
    return out;
  auto best
    = own
        ? site_choice{own->on, start_of(*own)}
        : best_sites(task, sites_for(*task.queue->shape, {}, workers_.size()));
  auto start = std::max(best.start, quotas_free_at(queue, *task.queue));
  out.is_reserved = own != nullptr;
  if (start != unknown_time)
    out.starts_in = start - now_;
  if (own || out.starts_in)
    out.node = names_of(best.on);
  return out;
}

bool dispatcher::is_first_in_line(queue_reader& queue,
                                  const queued_task& task) {
  auto& x = *task.queue;
  auto is_ahead = [&](const std::optional<queued_task>& first) {
    return first && first->place() < task.place();
  };
  if (x.state == task_queue::phase::empty
      || x.state == task_queue::phase::barred || is_ahead(head_of(queue, x))
      || (shares_.is_capped(x.product)
          && is_ahead(first_admitted(queue, *x.in->product)))
      || std::ranges::any_of(x.pools, [&](auto& y) {
           return is_ahead(first_of(queue, y.pool->queues));
         }))
    return false;
  const dispatching::turn own{line_.rank_of(*x.in), x.place_of(x.after),
                              x.shape->number};
  return std::ranges::none_of(line_.turns(), [&](auto& y) {
    auto is_shared = [&](auto* z) { return x.shape->matching.contains(z); };
    auto& first = *y.second->lanes.begin()->second;
    return *first.queues.begin() != &x && y.first < own
           && std::ranges::any_of(y.second->matching, is_shared);
  });
}

std::optional<std::chrono::seconds>
dispatcher::longest_passing_limit(queue_reader& queue, queued_task task) {
  using std::chrono::seconds;
  auto traits = traits_of(queue, task);
  auto starts_with = [&](ms limit) {
    task.traits.emplace(traits).limit = limit;
    return admit(queue, task).on != nullptr;
  };
  seconds good{1};
  if (starts_with(traits.limit) || !starts_with(good))
    return std::nullopt;
  // Its limit would not be read so far behind in the queue.
  if (auto last = look_ahead(queue, *task.queue)->last; last && *last < task.at)
    return std::nullopt;
  for (auto bad = max_suggested_limit; bad - good > seconds{1};) {
    auto middle = (good + bad) / 2;
    (starts_with(middle) ? good : bad) = middle;
  }
  return good;
}

std::vector<std::string> dispatcher::describe_waiting() const {
  std::vector<std::string> out;
  for (auto* x : line_.ready_products())
    if (!x->own.empty())
      out.push_back("product " + std::to_string(x->number) + " holds "
                    + describe_held(shares_.of(x->number).held) + "; queues: "
                    + std::to_string(x->own.size()) + ", the first waits for "
                    + to_string((*x->own.begin())->shape->size));
  return out;
}

std::vector<std::string> dispatcher::describe_reservations() const {
  std::vector<std::string> out;
  for (auto& [number, x] : reservations_)
    out.push_back(
      "task " + to_string(x.task.id()) + " reserves " + to_string(x.what.size)
      + " on " + names_of(x.on)
      + (start_of(x) == unknown_time
           ? ""
           : ", and starts in "
               + describe_span(std::max(start_of(x), now_) - now_)));
  return out;
}

} // namespace coppice
