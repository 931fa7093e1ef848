// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that reserves capacity for tasks that do not fit.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>
#include <bit>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

/// One more class may have a reservation for every this many workers.
constexpr size_t workers_per_reservation = 32;

/// Number of workers that are considered for a new reservation.
constexpr int reservation_candidates = 32;

/// A reservation is stuck once the cluster has started this many tasks per slot
/// since the reservation began.
constexpr uint64_t stuck_start_factor = 4;

/// A reservation is also stuck if no task has started for this long: a task on
/// its worker may never end, or may wait for a task that the reservation
/// blocks. Both limits double each time, so that the reservation eventually
/// outlasts any task that does end.
constexpr auto stuck_idle_time = std::chrono::minutes{1};

/// How long a stuck reservation is suspended if it cannot move to another
/// worker.
constexpr auto stuck_reservation_pause = std::chrono::seconds{3};

/// How often the limits after which a reservation is stuck may double.
constexpr uint32_t max_stuck_doublings = 20;

/// Returns how much of *size* is missing in *idle*, in thousandths of each
/// resource.
uint64_t shortfall(const resources& size, const resources& idle) {
  uint64_t sum = 0;
  for (auto what : all_resources)
    if (size[what] > 0)
      sum += size.less(idle)[what] * 1'000 / size[what];
  return sum;
}

} // namespace

slot_offer dispatching::worker_state::room_for(uint64_t number) const {
  auto out = offered.less(reserved);
  for (auto& x : news.line) {
    if (number != 0 && x.number == number)
      break;
    out.idle = free_beside_reservation(out.idle, x.size);
    out.free = std::min(out.free, out.idle.slots);
  }
  if (number == 0 && left.size.slots > 0) {
    out.idle = out.idle.less(left.size);
    out.free = std::min(out.free, out.idle.slots);
  }
  return out;
}

// -- between the shards -------------------------------------------------------

void dispatcher::hear(const worker_key& worker, const saving_news& news) {
  auto i = workers_.find(worker);
  if (i == workers_.end() || !i->second.what)
    return;
  auto& x = i->second;
  if (x.news.starts > 0 && news.starts > x.news.starts)
    starts_ += news.starts - x.news.starts;
  x.news.starts = news.starts;
  x.news.is_shared = news.is_shared;
  for (auto& kept : news.line)
    x.heard = std::max(x.heard, kept.number);
  if (!x.bids.empty())
    decide_bids(x, news.line);
  if (news.line == x.news.line)
    return;
  // The worker decides the order, but may not know this shard's latest changes.
  std::vector<saving> line;
  for (auto& kept : news.line)
    if (kept.number == 0 || std::erase(x.news.line, kept) > 0)
      line.push_back(kept);
  for (auto& kept : x.news.line)
    if (kept.number != 0)
      line.push_back(kept);
  unlist(x);
  x.news.line = std::move(line);
  relist(x);
}

bool dispatcher::bid(class_state& x, worker_state& worker, const task_id& id) {
  auto& number = flights_.at(id).saving;
  auto is_in_line = x.saved.on == &worker && x.saved.number <= worker.heard;
  if (x.size.is_plain() || !worker.news.is_shared || is_in_line) {
    number = end_reservation(x, &worker);
    return false;
  }
  number = ++last_number_;
  worker.served.push_back({number, x.size});
  worker.bids.emplace(number, id);
  workers_to_notify_.insert(worker.key);
  return true;
}

void dispatcher::decide_bids(worker_state& x, const std::vector<saving>& line) {
  auto certain = x.reserved;
  for (auto& kept : x.served)
    if (x.bids.contains(kept.number))
      certain = certain.less(kept.size);
  auto idle = x.offered.idle.less(certain);
  for (auto& kept : line) {
    auto open = x.bids.extract(kept.number);
    if (open && !idle.covers(kept.size)) {
      settled(open.mapped(), false);
      continue;
    }
    if (open) {
      auto task_class = flights_.at(open.mapped()).task_class;
      to_lease_.push_back({open.mapped(), task_class, x.key});
      // Only here: a class that loses all its bids still needs its reservation.
      end_reservation(classes_.at(task_class));
    }
    if (open || kept.number == 0 || reserving_classes_.contains(kept.number))
      idle = free_beside_reservation(idle, kept.size);
  }
}

dispatcher::reservation_updates dispatcher::take_orders() {
  reservation_updates out;
  for (auto& key : std::exchange(workers_to_notify_, {})) {
    auto& all = out[key];
    auto i = workers_.find(key);
    if (i == workers_.end())
      continue;
    all = i->second.served;
    for (auto& x : i->second.news.line)
      if (x.number != 0)
        all.push_back(x);
  }
  return out;
}

// -- which classes get reservations -------------------------------------------

bool dispatcher::can_add_reservation() const {
  // Reservations that got stuck do not count, as they may stay stuck forever.
  auto young = std::ranges::count_if(reserving_classes_, [](auto& x) {
    return x.second->stuck == 0 && !x.second->size.is_plain();
  });
  return static_cast<size_t>(young)
         <= workers_.size() / workers_per_reservation;
}

bool dispatcher::deserves_reservation(const class_state& x, uint32_t product,
                                      uint32_t overtaker) const {
  auto& held = shares_.of(product).held;
  // Without this, large tasks would take all capacity from the small tasks of
  // products with an equal claim.
  return held.slots == 0 || overtaker == product || promoted_rank(x, product)
         || shares_.level_with(product, held + x.size)
              <= shares_.rank_of(overtaker).level;
}

bool dispatcher::try_to_reserve(queue_reader& queue, class_state& x,
                                uint32_t overtaker) {
  if (x.is_foreign() || x.saved.on || x.ready.empty()
      || x.too_large_at == capacity_version_
      || !(x.size.is_plain() || can_add_reservation())
      || !deserves_reservation(x, next_product(x), overtaker))
    return false;
  auto* worker
    = worker_to_reserve_on(x, last_reserved_worker_, reservation_candidates);
  auto first
    = worker && (now_ >= worker->rests_until || worker->preempted_for == &x)
        ? peek(queue, x)
        : std::nullopt;
  if (!first || !deserves_reservation(x, first->first, overtaker))
    return false;
  begin_reservation(x, *worker);
  last_reserved_worker_ = worker->key;
  return true;
}

bool dispatcher::reserve_for_overtaken(queue_reader& queue,
                                       const worker_state& worker,
                                       uint32_t overtaker) {
  return std::ranges::any_of(round_.blocked, [&](auto* x) {
    return may_reserve_on(*x, worker) && try_to_reserve(queue, *x, overtaker);
  });
}

bool dispatcher::override_reservation(queue_reader& queue, class_state& x) {
  if (x.is_foreign())
    return false;
  for (auto [number, other] : reserving_classes_) {
    auto& on = *other->saved.on;
    if (other == &x || !x.matching.contains(on.what)
        || !on.room_for(number).fits(x.size))
      continue;
    auto own = peek(queue, x);
    auto kept = own ? peek(queue, *other) : std::nullopt;
    if (!own || !kept)
      return own.has_value(); // `peek` ended the empty class's reservation.
    if (own->first == kept->first
        && own->second.priority > kept->second.priority) {
      // A promoted task would stay ahead of *x*, and reserve again at once.
      promotions_.reset(own->first);
      end_reservation(*other);
      return true;
    }
  }
  return false;
}

void dispatcher::set_time(std::chrono::milliseconds now) {
  now_ = now;
  if (last_start_.second != starts_)
    last_start_ = {now, starts_};
}

bool dispatcher::is_stuck(const class_state& x) const {
  auto still = now_ - std::max(x.saved.since, last_start_.first);
  return starts_ >= x.saved.until || still >= stuck_idle_time * (1 << x.stuck)
         || !may_reserve_on(x, *x.saved.on);
}

void dispatcher::reconcile_reservations(queue_reader& queue) {
  for (auto [number, x] : std::map{reserving_classes_}) {
    if (!peek(queue, *x) || !is_stuck(*x))
      continue;
    auto* was = x->saved.on;
    auto* next = worker_to_reserve_on(*x, was->key, 1);
    end_reservation(*x);
    x->stuck = std::min(x->stuck + 1, max_stuck_doublings);
    if (next && next != was) {
      begin_reservation(*x, *next);
    } else {
      was->rests_until = now_ + stuck_reservation_pause;
      was->preempted_for = nullptr;
    }
  }
}

// -- below a cap --------------------------------------------------------------

void dispatcher::wait_for_cap(queue_reader& queue, class_state& x,
                              uint32_t product) {
  if (x.size.is_plain() || x.is_foreign() || !shares_.is_capped(product)
      || !lacks_only_resources(queue, x, product)
      || !worker_to_reserve_on(x, last_reserved_worker_, 1))
    return;
  auto at = next_waiting(queue, x.at.task_class, product, x.ready.at(product));
  auto& known = cap_waits_[product];
  if (at && (known.round != rounds_ || *at < known.at))
    known = {*at, x.size,
             known.round != 0 && *at == known.at ? known.since : now_, rounds_};
}

bool dispatcher::yields_to_larger_task(uint32_t product, const resources& size,
                                       const queue_position& at) const {
  auto i = cap_waits_.find(product);
  if (i == cap_waits_.end())
    return false;
  auto& x = i->second;
  // Like a stuck reservation, the wait is suspended at doubling intervals.
  auto age = now_ - x.since;
  auto rests = std::has_single_bit(static_cast<uint64_t>(age / stuck_idle_time))
               && age % stuck_idle_time < stuck_reservation_pause;
  auto lacks = exceeded_cap(shares_.limits_of(product),
                            shares_.of(product).held + size, x.size);
  return x.round == rounds_ && x.at < at && lacks && size[*lacks] > 0 && !rests;
}

// -- choice of the worker -----------------------------------------------------

bool dispatcher::may_reserve_on(const class_state& x,
                                const worker_state& worker) {
  return x.matching.contains(worker.what)
         && worker.offered.total.covers(x.size);
}

dispatcher::worker_state*
dispatcher::worker_to_reserve_on(class_state& x, const worker_key& after,
                                 int n) {
  auto rank = [&](const worker_state& w) {
    auto wastes_gpus = x.size.gpus == 0 && w.offered.total.gpus > 0;
    return std::tuple{wastes_gpus, shortfall(x.size, w.room.idle),
                      w.news.line.size()};
  };
  // A single-slot task needs a reservation only where larger tasks have one.
  auto needs_reservation = [&](const worker_state& w) {
    auto is_large = [](const saving& y) { return !y.size.is_plain(); };
    return !x.size.is_plain() || std::ranges::any_of(w.news.line, is_large);
  };
  worker_state* best = nullptr;
  auto i = workers_.upper_bound(after);
  for (auto left = workers_.size(); left > 0 && n > 0; --left, ++i) {
    if (i == workers_.end())
      i = workers_.begin();
    if (!may_reserve_on(x, i->second))
      continue;
    --n;
    if (needs_reservation(i->second)
        && (!best || rank(i->second) < rank(*best)))
      best = &i->second;
  }
  if (!best && !x.size.is_plain())
    x.too_large_at = capacity_version_;
  return best;
}

void dispatcher::begin_reservation(class_state& x, worker_state& on) {
  auto slots = workers_.size() * on.offered.total.slots;
  x.saved = {&on, ++last_number_,
             starts_ + ((stuck_start_factor * slots) << x.stuck), now_};
  reserving_classes_.emplace(x.saved.number, &x);
  unlist(on);
  on.news.line.push_back({x.saved.number, x.size});
  relist(on);
  workers_to_notify_.insert(on.key);
}

uint64_t dispatcher::end_reservation(class_state& x,
                                     const worker_state* picked) {
  if (!x.saved.on)
    return 0;
  auto& on = *x.saved.on;
  saving ended{std::exchange(x.saved, {}).number, x.size};
  reserving_classes_.erase(ended.number);
  unlist(on);
  std::erase(on.news.line, ended);
  relist(on);
  if (&on != picked) {
    workers_to_notify_.insert(on.key);
    return 0;
  }
  on.served.push_back(ended);
  return ended.number;
}

} // namespace coppice
