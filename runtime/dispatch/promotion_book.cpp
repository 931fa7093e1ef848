// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/promotion_book.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// A task that returns this soon after its pick has not had its turn. Attempts
/// run longer than this before they can be preempted.
constexpr auto max_refusal_delay = std::chrono::seconds{3};

} // namespace

// -- modifiers ----------------------------------------------------------------

void promotion_book::observe(queue_reader& queue, const share_book::rank& rank,
                             const waiting_task& first) {
  auto& x = products_[rank.product];
  if (x.state == phase::picked)
    return; // The queue does not show the lease yet.
  if (x.state == phase::none || x.first != first)
    x = {phase::waiting, first, rank.served, x.previous, x.last_promoted};
  else if (x.state == phase::waiting && x.served != rank.served
           && !(x.last_promoted && queue.is_leased(*x.last_promoted)))
    x.state = phase::promoted;
}

void promotion_book::pass_over(queue_reader& queue, uint32_t product,
                               uint64_t held_slots) {
  auto& x = products_[product];
  if (x.state == phase::waiting
      && ++x.times_passed_over >= 2 * std::max<uint64_t>(held_slots, 1)
      && !(x.last_promoted && queue.is_leased(*x.last_promoted)))
    x.state = phase::promoted;
}

void promotion_book::picked(const task_id& id, uint32_t task_class, ms now) {
  auto i = products_.find(id.product);
  if (i == products_.end())
    return;
  auto& x = i->second;
  if (x.state != phase::none && x.first.task_class == task_class) {
    if (x.state == phase::promoted)
      x.last_promoted = id;
    x.state = phase::picked;
    x.previous = {id, x.served, now};
  }
}

void promotion_book::settled(const task_id& id) {
  auto i = products_.find(id.product);
  if (i != products_.end() && i->second.state == phase::picked
      && i->second.previous->id == id)
    i->second.state = phase::none;
}

void promotion_book::arrived(uint32_t product, const waiting_task& task,
                             ms now) {
  auto i = products_.find(product);
  if (i == products_.end())
    return;
  auto& x = i->second;
  const task_id id{product, task.at.binding, task.at.sequence};
  if (x.previous && x.previous->id == id
      && now - x.previous->at < max_refusal_delay)
    x = {phase::waiting, task, x.previous->served, x.previous, x.last_promoted};
  else if (task.at.priority > x.first.at.priority)
    reset(product);
}

void promotion_book::reset(uint32_t product) {
  auto i = products_.find(product);
  if (i != products_.end() && i->second.state != phase::picked)
    i->second.state = phase::none;
}

// -- properties ---------------------------------------------------------------

std::optional<promotion_book::promotion>
promotion_book::of(uint32_t product) const {
  auto i = products_.find(product);
  if (i == products_.end() || i->second.state != phase::promoted)
    return std::nullopt;
  return promotion{i->second.first, {0, i->second.served, product}};
}

} // namespace coppice
