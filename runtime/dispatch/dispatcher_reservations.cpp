// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that reserves workers for tasks that do not fit.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// One more task may have a reservation for every this many workers.
constexpr size_t workers_per_reservation = 32;

/// Number of workers that are considered for a new reservation. The others are
/// considered when their attempts change.
constexpr size_t reservation_candidates = 256;

/// A reservation is also stuck once the cluster has started this many tasks per
/// slot while its start time was unknown. This doubles like `stuck_idle_time`.
constexpr uint64_t stuck_start_factor = 4;

/// How often the limits after which a reservation is stuck may double.
constexpr uint32_t max_stuck_doublings = 20;

/// A quota can look full for a moment, while leases are being committed. A
/// reservation outlasts that.
constexpr auto max_quota_delay = std::chrono::seconds{5};

saving saving_for(const dispatching::queued_task& x, uint64_t number) {
  return {number, x.queue->shape->size, x.queue->product, x.at.priority,
          !x.queue->shape->is_preemptible};
}

/// Returns for how long a condition has held, given whether it *holds* at
/// *now*.
std::chrono::milliseconds
time_held(std::optional<std::chrono::milliseconds>& since, bool holds,
          std::chrono::milliseconds now) {
  since = holds ? std::optional{since.value_or(now)} : std::nullopt;
  return now - since.value_or(now);
}

} // namespace

std::span<const planned_reservation>
dispatching::worker_state::ahead_of(uint64_t number) const {
  auto is_it = [&](auto& x) { return number != 0 && x.what.number == number; };
  return {plan.begin(), std::ranges::find_if(plan, is_it)};
}

dispatcher::task_reservation*
dispatcher::reservation_of(const queued_task& task) {
  auto number = task.queue->shape->reservation;
  if (number == 0)
    return nullptr;
  auto& x = reservations_.at(number);
  return x.task.queue == task.queue && x.task.at == task.at ? &x : nullptr;
}

dispatcher::ms dispatcher::start_of(const task_reservation& x) {
  return x.on->plan.at(x.on->ahead_of(x.what.number).size()).start;
}

// -- which tasks get reservations ---------------------------------------------

bool dispatcher::can_add_reservation(const task_shape& x) const {
  size_t count = 0;
  auto shares_worker = false;
  // Reservations that got stuck do not count, as they may stay stuck forever.
  for (auto& [number, y] : reservations_)
    if (y.task.queue->shape->stuck == 0 && !y.what.size.is_plain()) {
      ++count;
      shares_worker |= may_reserve_on(x, *y.on);
    }
  return x.reservation == 0
         && (x.size.is_plain() || !shares_worker
             || count <= workers_.size() / workers_per_reservation);
}

bool dispatcher::take_over_reservation(const queued_task& task) {
  auto& x = *task.queue->shape;
  if (x.size.is_plain())
    return false;
  for (auto& [number, y] : reservations_)
    if (y.what.product == task.queue->product
        && y.what.priority < task.at.priority && !y.what.size.is_plain()
        && may_reserve_on(x, *y.on)
        && (x.reservation == 0 || x.reservation == number)) {
      auto& on = *y.on;
      end_reservation(y);
      auto* best
        = best_site(task, sites_for(x, on.key, reservation_candidates)).first;
      begin_reservation(task, best ? *best : on);
      return true;
    }
  return false;
}

void dispatcher::end_displaced_reservations(const queued_task& task,
                                            worker_state& worker) {
  auto x = as_passing(task, running_.stop_timeout_on(worker.key));
  for (auto& [what, start, spare] : std::vector{worker.plan})
    if (what.number != 0 && what.product == x.product
        && what.priority < x.priority && !spare.covers(x.size)
        && (start == unknown_time || x.end > start)) {
      end_reservation(reservations_.at(what.number));
      promotions_.reset(x.product);
      last_reserving_product_ = x.product;
    }
}

bool dispatcher::try_to_reserve(const queued_task& task) {
  auto& x = *task.queue->shape;
  if (!can_add_reservation(x))
    return false;
  auto sites = sites_for(x, last_reserved_worker_, reservation_candidates);
  // Only another reservation, or another shard, can take the next free slot
  // from a single-slot task that is first in line.
  if (x.size.is_plain())
    std::erase_if(sites, [&](const worker_state* w) {
      return !(w->news.is_shared && line_.is_promoted(*task.queue->in))
             && std::ranges::all_of(w->news.line, &resources::is_plain,
                                    &saving::size);
    });
  auto* worker = best_site(task, sites).first;
  if (!worker || (now_ < worker->rests_until && worker->preempted_for != &x))
    return false;
  begin_reservation(task, *worker);
  last_reserved_worker_ = worker->key;
  return true;
}

bool dispatcher::reserve_for_overtaken(const worker_state& worker,
                                       uint32_t overtaker) {
  for (auto& task : round_.blocked) {
    auto& x = *task.queue;
    if (x.shape->is_foreign || x.shape->size.is_plain()
        || !may_reserve_on(*x.shape, worker) || in_flight(task.id()))
      continue;
    if (take_over_reservation(task))
      return true;
    // Products take turns, or large tasks would crowd out small ones.
    if (x.product == last_reserving_product_ && x.product != overtaker)
      round_.has_changed_turn = true;
    else if (try_to_reserve(task))
      return true;
  }
  return false;
}

bool dispatcher::reserves_at_once(const queued_task& task) const {
  auto& x = *task.queue;
  if (shares_.of(x.product).held.slots == 0 || line_.is_promoted(*x.in))
    return true;
  if (x.shape->size.is_plain())
    return false;
  if (overtaking_product_ == x.product
      || shares_.level_with(x.product,
                            shares_.of(x.product).held + x.shape->size,
                            shares_.contended_in(x.shape->size))
           <= shares_.rank_of(overtaking_product_, x.shape->size).level)
    return true;
  // Between waiting products, shares decide when resources become free. Nor is
  // there anything to reserve before some are free.
  auto is_rival = [&](const queued_task& y) {
    return y.queue->product != x.product || y.queue->shape->lanes.size() > 1;
  };
  // Without a start time, it reserves only when it is about to be overtaken.
  auto has_some = [&, by = x.shape->size.scarcest()](const profile* y) {
    auto& free = y->free[static_cast<size_t>(by)];
    return !free.empty() && (*free.begin())->room.idle[by] > 0
           && best_site(task, {*free.begin()}).second != unknown_time;
  };
  return std::ranges::none_of(round_.blocked, is_rival)
         && std::ranges::any_of(x.shape->matching, has_some);
}

void dispatcher::reserve_for_blocked() {
  // The workers for which an earlier task waits without a reservation.
  std::vector<const profile*> awaited;
  auto is_awaited = [&](auto* x) { return std::ranges::count(awaited, x) > 0; };
  for (auto& task : round_.blocked) {
    auto& x = *task.queue->shape;
    if (x.is_foreign || in_flight(task.id()) || take_over_reservation(task)
        || x.reservation != 0 || std::ranges::all_of(x.matching, is_awaited))
      continue;
    if (can_add_reservation(x)
        && !(reserves_at_once(task) && try_to_reserve(task))
        && &task != &round_.blocked.back())
      awaited.insert(awaited.end(), x.matching.begin(), x.matching.end());
  }
}

// -- how long they last -------------------------------------------------------

void dispatcher::set_time(std::chrono::milliseconds now) {
  now_ = now;
  if (last_start_.second != starts_)
    last_start_ = {now, starts_};
}

void dispatcher::restart_stuck_limits(task_reservation& x) const {
  auto slots = workers_.size() * x.on->offered.total.slots;
  x.until
    = starts_ + ((stuck_start_factor * slots) << x.task.queue->shape->stuck);
  x.since = now_;
}

bool dispatcher::is_stuck(task_reservation& x) const {
  auto patience
    = dispatching::stuck_idle_time * (1 << x.task.queue->shape->stuck);
  auto start = start_of(x);
  // A start time that has long passed is not known: a filler may not stop.
  if (time_held(x.due_since, start <= now_, now_) < patience
      && start != unknown_time) {
    restart_stuck_limits(x);
    return false;
  }
  return starts_ >= x.until
         || now_ - std::max(x.since, last_start_.first) >= patience;
}

bool dispatcher::is_obsolete(queue_reader& queue, task_reservation& x) {
  auto& from = *x.task.queue;
  if (!may_reserve_on(*from.shape, *x.on) || !is_queued(queue, x.task)
      || !head_of(queue, from))
    return true;
  auto is_late = quotas_free_at(queue, from) > std::max(start_of(x), now_);
  return time_held(x.late_since, is_late, now_) >= max_quota_delay;
}

void dispatcher::reconcile_reservations(queue_reader& queue) {
  auto changed = std::exchange(changed_workers_, {});
  auto last = last_number_;
  for (auto i = reservations_.begin();
       i != reservations_.end() && i->first <= last;) {
    auto& x = (i++)->second;
    auto task = x.task;
    auto& shape = *task.queue->shape;
    auto* was = x.on;
    if (in_flight(task.id()))
      continue;
    if (is_obsolete(queue, x)) {
      end_reservation(x);
    } else if (auto head = head_of(queue, *task.queue);
               head && head->at < task.at) {
      // A task with the same needs has entered the line before it.
      end_reservation(x);
      begin_reservation(*head, *was);
    } else if (is_stuck(x)) {
      end_reservation(x);
      shape.stuck = std::min(shape.stuck + 1, max_stuck_doublings);
      if (auto* next = sites_for(shape, was->key, 1).at(0); next != was) {
        begin_reservation(task, *next);
      } else {
        was->rests_until = now_ + dispatching::stuck_reservation_pause;
        was->preempted_for = nullptr;
      }
    } else {
      move_if_earlier(x, changed);
    }
  }
}

// -- choice of the worker -----------------------------------------------------

void dispatcher::move_if_earlier(const task_reservation& x,
                                 const std::set<worker_key>& changed) {
  auto task = x.task;
  auto& shape = *task.queue->shape;
  std::vector<worker_state*> sites;
  // The start may have become later, for example by a raised limit.
  if (changed.contains(x.on->key))
    sites = sites_for(shape, x.on->key, reservation_candidates);
  for (auto& key : changed)
    if (auto i = workers_.find(key);
        i != workers_.end() && may_reserve_on(shape, i->second))
      sites.push_back(&i->second);
  std::erase_if(sites,
                [&](auto* y) { return y == x.on || now_ < y->rests_until; });
  if (auto [best, start] = best_site(task, sites); start < start_of(x)) {
    end_reservation(x);
    begin_reservation(task, *best);
  }
}

std::vector<dispatcher::worker_state*>
dispatcher::sites_for(const task_shape& x, const worker_key& after, size_t n) {
  std::vector<worker_state*> out;
  auto i = workers_.upper_bound(after);
  for (auto left = workers_.size(); left > 0 && out.size() < n; --left, ++i) {
    if (i == workers_.end())
      i = workers_.begin();
    if (may_reserve_on(x, i->second))
      out.push_back(&i->second);
  }
  return out;
}

std::pair<dispatcher::worker_state*, dispatcher::ms>
dispatcher::best_site(const queued_task& task,
                      const std::vector<worker_state*>& sites) const {
  std::vector<reservation_site> rated;
  for (auto* x : sites) {
    rated.push_back(rate_site(timeline_of(*x), x->news.line,
                              saving_for(task, 0), rated.size()));
    // The worker takes no tasks, for example because its disk is failing.
    if (x->offered.free == 0 && x->offered.idle.slots > 0
        && rated.back().start <= now_)
      rated.back().start = unknown_time;
  }
  auto chosen = choose_sites(std::move(rated), 1);
  if (chosen.empty())
    return {nullptr, unknown_time};
  return {sites[chosen[0].index], chosen[0].start};
}

// -- bookkeeping --------------------------------------------------------------

void dispatcher::begin_reservation(const queued_task& task, worker_state& on) {
  auto number = task.queue->shape->reservation = ++last_number_;
  // Without its traits, which a user may change while it waits.
  auto& x = reservations_[number]
    = {{task.queue, task.at}, &on, saving_for(task, number)};
  restart_stuck_limits(x);
  auto line = on.news.line;
  line.push_back(x.what);
  set_line(on, std::move(line));
  workers_to_notify_.insert(on.key);
}

void dispatcher::end_reservation(const task_reservation& x) {
  auto line = x.on->news.line;
  std::erase(line, x.what);
  set_line(*x.on, std::move(line));
  if (std::ranges::count(x.on->served, x.what) == 0)
    workers_to_notify_.insert(x.on->key);
  round_.has_released = true;
  reservations_.erase(std::exchange(x.task.queue->shape->reservation, 0));
}

void dispatcher::set_line(worker_state& x, std::vector<saving> line) {
  auto& old = x.news.line;
  if (old.empty() || line.empty() || old.front() != line.front())
    x.reserved_since = now_;
  if (line.empty())
    reserved_workers_.erase(x.key);
  else
    reserved_workers_[x.key] = &x;
  auto before = x.room;
  unlist(x);
  old = std::move(line);
  relist(x);
  if (x.what && !before.idle.covers(x.room.idle))
    wake_sleepers(x, before);
}

} // namespace coppice
