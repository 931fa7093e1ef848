// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that keeps room for tasks that find none.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

/// One more class may save at a time for this many workers.
constexpr size_t workers_per_saving = 32;

/// Number of workers among which a saving chooses.
constexpr int saving_choices = 32;

/// A saving is stuck when the cluster has started this many times as many tasks
/// as it has slots, ...
constexpr uint64_t saving_patience = 4;

/// ... or none for this long: a task on its worker may never end, or wait for
/// one that the saving keeps out. Each time doubles both, so that the saving
/// outlasts any task that does end.
constexpr auto saving_standstill = std::chrono::minutes{1};

/// How long a stuck saving lets others in, if it cannot move.
constexpr auto saving_rest = std::chrono::seconds{3};

constexpr uint32_t most_doublings = 20;

/// Returns whether another shard saves for more than one slot.
bool is_contested(const std::vector<saving>& line) {
  return std::ranges::any_of(line, [](auto& x) {
    return x.number == 0 && x.size.slots > 0 && !x.size.is_plain();
  });
}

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
  // The worker decides on the order, but may not know the latest of this shard.
  std::vector<saving> line;
  for (auto& kept : news.line)
    if (kept.number == 0 || std::erase(x.news.line, kept) > 0)
      line.push_back(kept);
  for (auto& kept : x.news.line)
    if (kept.number != 0)
      line.push_back(kept);
  if (is_contested(line))
    contested_.insert(worker);
  else
    contested_.erase(worker);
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
      // Not earlier: a class that loses all its bids needs its saving.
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

// -- who saves ----------------------------------------------------------------

size_t dispatcher::most_savings() const {
  return 1 + workers_.size() / workers_per_saving;
}

void dispatcher::want_saving(queue_reader& queue, class_state& x,
                             std::map<uint32_t, size_t>& wanted) {
  // Any slot will do for such a task, unless another shard saves them all.
  if (x.size.is_plain() && contested_.empty())
    return;
  auto product = next_product(x);
  if (x.too_large_at == shapes_ || now_ < x.rests_until
      || (x.saved.on && x.stuck > 0) || ++wanted[product] > most_savings()
      || x.saved.on || x.ticket != 0 || may_wait(x, product))
    return;
  x.ticket = ++last_number_;
  wanting_.emplace(x.ticket, &x);
  grant_savings(queue);
}

bool dispatcher::may_wait(class_state& x, uint32_t product) {
  if (!x.blocked_at)
    x.blocked_at = starts_;
  auto last = started_at_.find(product);
  // A turnover of all workers but one.
  auto turnover = busy_ - busy_ / std::max<size_t>(workers_.size(), 1);
  return x.size.scarcest() != resource::slots && last != started_at_.end()
         && starts_ < last->second + turnover / 2
         && starts_ < *x.blocked_at + saving_patience * turnover;
}

void dispatcher::grant_savings(queue_reader& queue) {
  // Those that got stuck do not count: that may be for good.
  auto young = static_cast<size_t>(std::ranges::count_if(savers_, [](auto& x) {
    return x.second->stuck == 0 && !x.second->saved.is_extra;
  }));
  while (!wanting_.empty() && young < most_savings()) {
    auto& x = *wanting_.begin()->second;
    end_saving(x);
    auto* worker = worker_to_save(x, last_saved_, saving_choices);
    if (worker && peek(queue, x)) {
      begin_saving(x, *worker);
      last_saved_ = worker->key;
      young += x.stuck == 0 ? 1 : 0;
    }
  }
}

bool dispatcher::overrule_saving(queue_reader& queue, class_state& x) {
  for (auto [number, other] : savers_) {
    auto& on = *other->saved.on;
    if (other == &x || !x.matching.contains(on.what)
        || !on.room_for(number).fits(x.size))
      continue;
    auto own = peek(queue, x);
    auto kept = own ? peek(queue, *other) : std::nullopt;
    if (!own || !kept)
      return own.has_value(); // That has ended the saving of the empty one.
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
    if (next && next != was)
      begin_saving(*x, *next);
    else
      x->rests_until = now_ + saving_rest;
  }
  grant_savings(queue);
}

// -- where --------------------------------------------------------------------

bool dispatcher::may_save(const class_state& x, const worker_state& worker) {
  return x.matching.contains(worker.what) && worker.offered.total.covers(x.size)
         && (!x.size.is_plain() || is_contested(worker.news.line));
}

dispatcher::worker_state*
dispatcher::worker_to_save(class_state& x, const worker_key& after, int n) {
  auto rank = [&](const worker_state& w) {
    auto wastes_gpus = x.size.gpus == 0 && w.offered.total.gpus > 0;
    return std::tuple{wastes_gpus, shortfall(x.size, w.room.idle),
                      w.news.line.size()};
  };
  worker_state* best = nullptr;
  auto i = workers_.upper_bound(after);
  for (auto left = workers_.size(); left > 0 && n > 0; --left, ++i) {
    if (i == workers_.end())
      i = workers_.begin();
    if (!may_save(x, i->second))
      continue;
    --n;
    if (!best || rank(i->second) < rank(*best))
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
  x.blocked_at.reset();
  if (x.ticket != 0)
    wanting_.erase(std::exchange(x.ticket, 0));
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
