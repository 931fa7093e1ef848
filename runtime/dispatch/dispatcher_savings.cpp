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
constexpr size_t workers_per_saving = 32;

/// Number of workers that are considered for a new reservation.
constexpr int saving_choices = 32;

/// A reservation is stuck once the cluster has started this many tasks per slot
/// since the reservation began.
constexpr uint64_t saving_patience = 4;

/// A reservation is also stuck if no task has started for this long: a task on
/// its worker may never end, or may wait for a task that the reservation
/// blocks. Both limits double each time, so that the reservation eventually
/// outlasts any task that does end.
constexpr auto saving_standstill = std::chrono::minutes{1};

/// How long a stuck reservation is suspended if it cannot move to another
/// worker.
constexpr auto saving_rest = std::chrono::seconds{3};

constexpr uint32_t most_doublings = 20;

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
    out.idle = room_beside(out.idle, x.size);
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
    number = end_saving(x, &worker);
    return false;
  }
  number = ++last_number_;
  worker.served.push_back({number, x.size});
  worker.bids.emplace(number, id);
  to_tell_.insert(worker.key);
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
      end_saving(classes_.at(task_class));
    }
    if (open || kept.number == 0 || savers_.contains(kept.number))
      idle = room_beside(idle, kept.size);
  }
}

dispatcher::saving_orders dispatcher::take_orders() {
  saving_orders out;
  for (auto& key : std::exchange(to_tell_, {})) {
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

bool dispatcher::has_spare_saving() const {
  // Reservations that got stuck do not count, as they may stay stuck forever.
  auto young = std::ranges::count_if(savers_, [](auto& x) {
    return x.second->stuck == 0 && !x.second->size.is_plain();
  });
  return static_cast<size_t>(young) <= workers_.size() / workers_per_saving;
}

bool dispatcher::is_owed(const class_state& x, uint32_t product,
                         uint32_t passer) const {
  auto& held = shares_.of(product).held;
  // Without this, large tasks would take all capacity from the small tasks of
  // products with an equal claim.
  return held.slots == 0 || passer == product
         || shares_.level_with(product, held + x.size)
              <= shares_.rank_of(passer).level;
}

bool dispatcher::try_saving(queue_reader& queue, class_state& x,
                            uint32_t passer) {
  if (x.is_foreign() || x.saved.on || x.ready.empty()
      || x.too_large_at == shapes_ || !(x.size.is_plain() || has_spare_saving())
      || !is_owed(x, next_product(x), passer))
    return false;
  auto* worker = worker_to_save(x, last_saved_, saving_choices);
  auto first
    = worker && (now_ >= worker->rests_until || worker->cleared_for == &x)
        ? peek(queue, x)
        : std::nullopt;
  if (!first || !is_owed(x, first->first, passer))
    return false;
  begin_saving(x, *worker);
  last_saved_ = worker->key;
  return true;
}

bool dispatcher::save_before(queue_reader& queue, const worker_state& worker,
                             uint32_t passer) {
  return std::ranges::any_of(round_.blocked, [&](auto* x) {
    return may_save(*x, worker) && try_saving(queue, *x, passer);
  });
}

bool dispatcher::overrule_saving(queue_reader& queue, class_state& x) {
  if (x.is_foreign())
    return false;
  for (auto [number, other] : savers_) {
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
      end_saving(*other);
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
  return starts_ >= x.saved.until || still >= saving_standstill * (1 << x.stuck)
         || !may_save(x, *x.saved.on);
}

void dispatcher::review_savings(queue_reader& queue) {
  for (auto [number, x] : std::map{savers_}) {
    if (!peek(queue, *x) || !is_stuck(*x))
      continue;
    auto* was = x->saved.on;
    auto* next = worker_to_save(*x, was->key, 1);
    end_saving(*x);
    x->stuck = std::min(x->stuck + 1, most_doublings);
    if (next && next != was) {
      begin_saving(*x, *next);
    } else {
      was->rests_until = now_ + saving_rest;
      was->cleared_for = nullptr;
    }
  }
}

// -- below a cap --------------------------------------------------------------

void dispatcher::wait_for_cap(queue_reader& queue, class_state& x,
                              uint32_t product) {
  auto& limits = shares_.limits_of(product);
  auto lacks = exceeded_cap(limits, shares_.of(product).held, x.size);
  if (!lacks || x.is_foreign() || x.size.is_plain()
      || exceeded_cap(limits, {}, x.size))
    return;
  auto at = next_waiting(queue, x.at.task_class, product, x.ready.at(product));
  auto& known = cap_waits_[product];
  if (at && (known.round != rounds_ || *at < known.at))
    known = {*at, *lacks,
             known.round != 0 && *at == known.at ? known.since : now_, rounds_};
}

bool dispatcher::yields_cap(uint32_t product, const resources& size,
                            const queue_position& at) const {
  auto i = cap_waits_.find(product);
  if (i == cap_waits_.end())
    return false;
  auto& x = i->second;
  // Like a stuck reservation, the wait is suspended at doubling intervals.
  auto age = now_ - x.since;
  auto rests
    = std::has_single_bit(static_cast<uint64_t>(age / saving_standstill))
      && age % saving_standstill < saving_rest;
  return x.round == rounds_ && x.at < at && size[x.lacks] > 0 && !rests;
}

// -- choice of the worker -----------------------------------------------------

bool dispatcher::may_save(const class_state& x, const worker_state& worker) {
  return x.matching.contains(worker.what)
         && worker.offered.total.covers(x.size);
}

dispatcher::worker_state*
dispatcher::worker_to_save(class_state& x, const worker_key& after, int n) {
  auto rank = [&](const worker_state& w) {
    auto wastes_gpus = x.size.gpus == 0 && w.offered.total.gpus > 0;
    return std::tuple{wastes_gpus, shortfall(x.size, w.room.idle),
                      w.news.line.size()};
  };
  // A single-slot task needs a reservation only where larger tasks have one.
  auto needs_saving = [&](const worker_state& w) {
    auto is_large = [](const saving& y) { return !y.size.is_plain(); };
    return !x.size.is_plain() || std::ranges::any_of(w.news.line, is_large);
  };
  worker_state* best = nullptr;
  auto i = workers_.upper_bound(after);
  for (auto left = workers_.size(); left > 0 && n > 0; --left, ++i) {
    if (i == workers_.end())
      i = workers_.begin();
    if (!may_save(x, i->second))
      continue;
    --n;
    if (needs_saving(i->second) && (!best || rank(i->second) < rank(*best)))
      best = &i->second;
  }
  if (!best && !x.size.is_plain())
    x.too_large_at = shapes_;
  return best;
}

void dispatcher::begin_saving(class_state& x, worker_state& on) {
  auto slots = workers_.size() * on.offered.total.slots;
  x.saved = {&on, ++last_number_,
             starts_ + ((saving_patience * slots) << x.stuck), now_};
  savers_.emplace(x.saved.number, &x);
  unlist(on);
  on.news.line.push_back({x.saved.number, x.size});
  relist(on);
  to_tell_.insert(on.key);
}

uint64_t dispatcher::end_saving(class_state& x, const worker_state* picked) {
  if (!x.saved.on)
    return 0;
  auto& on = *x.saved.on;
  saving ended{std::exchange(x.saved, {}).number, x.size};
  savers_.erase(ended.number);
  unlist(on);
  std::erase(on.news.line, ended);
  relist(on);
  if (&on != picked) {
    to_tell_.insert(on.key);
    return 0;
  }
  on.served.push_back(ended);
  return ended.number;
}

} // namespace coppice
