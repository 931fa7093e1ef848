// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that decides what is in line, and what is left out
// until something changes.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// See `wakeups::next_poll`.
constexpr auto line_poll_interval = std::chrono::seconds{1};

/// This many blocked shapes without a reservation are visited in each round,
/// because they are next to get one.
constexpr size_t max_awake_shapes = 8;

/// A waiting product is passed over each time that the cluster has started this
/// many tasks per slot, but at most once in this time.
constexpr uint64_t pass_over_start_factor = 3;
constexpr auto min_pass_over_interval = std::chrono::seconds{10};

/// Returns a resource of which no worker in *x* has enough for *size*.
std::optional<resource> lacking_in(const dispatching::profile& x,
                                   const resources& size) {
  for (auto what : {resource::gpus, resource::ram, resource::slots})
    if (auto& free = x.free[static_cast<size_t>(what)];
        size[what] > 0
        && (free.empty() || (*free.begin())->room.idle[what] < size[what]))
      return what;
  return std::nullopt;
}

} // namespace

// -- reading queues -----------------------------------------------------------

void dispatcher::mark_ready(uint32_t product, uint32_t task_class,
                            const std::optional<queue_position>& arrived) {
  auto i = classes_.find(task_class);
  if (i == classes_.end())
    return;
  dispatching::cursor before;
  if (arrived) {
    promotions_.arrived(product, {*arrived, task_class}, now_);
    before = dispatching::just_before(*arrived);
  }
  line_.add(line_.queue_of(product, task_class, i->second), before);
}

dispatching::cursor dispatcher::next_waiting(queue_reader& queue,
                                             const task_queue& x,
                                             dispatching::cursor& after) {
  while (auto found = queue.first_after(x.product, x.task_class, after)) {
    auto picked = flights_.find({x.product, found->binding, found->sequence});
    if (picked == flights_.end()) {
      after = dispatching::just_before(*found);
      return found;
    }
    if (auto& y = picked->second; y.queue != &x || y.position != *found)
      y.moved_to = {x.task_class, *found};
    after = found;
  }
  return std::nullopt;
}

bool dispatcher::is_queued(queue_reader& queue, const queued_task& task) {
  return queue.first_after(task.queue->product, task.queue->task_class,
                           dispatching::just_before(task.at))
         == task.at;
}

std::optional<dispatcher::queued_task> dispatcher::head_of(queue_reader& queue,
                                                           task_queue& x) {
  auto bar = [&](dispatching::parked_queues& in) {
    line_.park(x, task_queue::phase::barred, in);
    return std::nullopt;
  };
  if (!is_runnable(*x.shape)) {
    wakeups_.unrunnable.insert(x.shape);
    return bar(x.shape->unrunnable);
  }
  if (shares_.is_capped(x.product)
      && exceeded_cap(shares_.limits_of(x.product), {}, x.shape->charge()))
    return bar(wakeups_.over_cap);
  if (x.shape->is_foreign)
    return queued_task{&x, x.foreign_first, task_traits{}};
  auto at = next_waiting(queue, x, x.after);
  if (!at) {
    line_.drop(x);
    if (x.shape->lanes.empty())
      x.shape->stuck = 0;
    return std::nullopt;
  }
  queued_task out{&x, *at};
  if (awaits_store(x.product) && queue.has_outputs(out.id()))
    return bar(wakeups_.awaiting_store);
  return out;
}

std::optional<dispatcher::queued_task>
dispatcher::first_of(queue_reader& queue, const dispatching::queue_order& xs) {
  while (!xs.empty()) {
    auto& x = **xs.begin();
    if (auto task = head_of(queue, x);
        task && (!line_.sort(x) || *xs.begin() == &x))
      return task;
  }
  return std::nullopt;
}

// -- putting back -------------------------------------------------------------

void dispatcher::refresh_line(queue_reader& queue) {
  if (now_ >= wakeups_.next_poll) {
    wakeups_.next_poll = now_ + line_poll_interval;
    wakeups_.freed.merge(std::exchange(wakeups_.yielding, {}));
    line_.wake(wakeups_.awaiting_store);
    line_.wake_shapes();
  }
  for (auto product : std::exchange(wakeups_.freed, {}))
    reopen_quotas(queue, *line_.find(product));
  shares_.set_capacity(capacity_);
  promote_passed_over(queue);
  for (auto product : shares_.take_advanced()) {
    auto* x = line_.find(product);
    if (!x || x->ready_lanes.empty())
      continue;
    // No task of the product can overtake the first of a single plain queue.
    if (x->own.size() + x->foreign.size() + x->full_pools.size() > 1
        || !x->ready_lanes.begin()->second->shape->is_plain())
      observe_first(queue, *x);
    for (auto& [shape, y] : x->ready_lanes)
      line_.resume(*y);
  }
}

std::optional<dispatcher::queued_task>
dispatcher::observe_first(queue_reader& queue, product_state& x) {
  auto first = first_admitted(queue, x);
  if (!first
      || (!x.foreign.empty() && (*x.foreign.begin())->after < first->at)) {
    promotions_.reset(x.number);
    return std::nullopt;
  }
  first->queue->keep_turn();
  promotions_.observe(queue, shares_.rank_of(x.number),
                      {first->at, first->queue->task_class});
  return first;
}

void dispatcher::promote_passed_over(queue_reader& queue) {
  auto [time, starts] = wakeups_.last_promotion;
  if (now_ - time < min_pass_over_interval
      || starts_ - starts <= pass_over_start_factor * capacity_.slots)
    return;
  wakeups_.last_promotion = {now_, starts_};
  for (auto* x : line_.ready_products())
    if (auto first = observe_first(queue, *x)) {
      // Beyond its share, such a task would only be preempted again.
      if (!first->queue->shape->is_preemptible
          || !traits_of(queue, *first).was_preempted)
        promotions_.pass_over(queue, x->number,
                              shares_.of(x->number).held.slots);
      line_.resume(*first->queue->in);
    }
}

void dispatcher::wake_sleepers(const worker_state& x,
                               const slot_offer& before) {
  auto amount_in = [](const slot_offer& y, resource what) -> uint64_t {
    // A worker that prefetches takes tasks without having an idle slot.
    return y.free == 0 ? 0 : std::max(y.idle[what], resources{1}[what]);
  };
  for (auto what : all_resources) {
    auto& xs = x.what->sleepers[static_cast<size_t>(what)];
    if (xs.empty() || amount_in(x.unused, what) <= amount_in(before, what))
      continue;
    while (!xs.empty() && xs.begin()->first <= amount_in(x.unused, what))
      if (auto* shape = xs.extract(xs.begin()).value().second;
          shape->state == task_shape::phase::asleep)
        line_.set_phase(*shape, task_shape::phase::active);
  }
}

// -- leaving out --------------------------------------------------------------

void dispatcher::skip(lane& x) {
  round_.skipped.push_back(&x);
  line_.suspend(x);
}

void dispatcher::block(task_shape& x) {
  // Capacity that is held back returns without an event.
  if (!round_.left.empty()
      || round_.blocked_shapes.size()
           < max_awake_shapes + reservations_.size()) {
    round_.blocked_shapes.push_back(&x);
    return line_.set_phase(x, task_shape::phase::blocked);
  }
  for (auto* workers : x.matching) {
    auto lacking = lacking_in(*workers, x.size);
    for (auto what : all_resources)
      if (x.size[what] > 0 && lacking.value_or(what) == what)
        workers->sleepers[static_cast<size_t>(what)].emplace(x.size[what], &x);
  }
  line_.set_phase(x, task_shape::phase::asleep);
}

} // namespace coppice
