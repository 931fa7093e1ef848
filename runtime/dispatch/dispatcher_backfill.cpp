// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that finds tasks for the gaps before reservations.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

/// How many tasks of a queue, and how many queues of a lane or a product, are
/// searched for a task that may pass a reservation.
constexpr size_t max_lookahead_tasks = 100;
constexpr size_t max_lookahead_queues = 32;

/// A lookahead is read again after this time, because users change tasks.
constexpr auto lookahead_lifetime = std::chrono::seconds{1};

auto backfill_order(const dispatching::queued_task& x) {
  return std::tuple{-x.at.priority, x.traits ? x.traits->limit : unknown_time,
                    x.at};
}

std::vector<dispatching::task_queue*>
first_queues(const dispatching::queue_order& xs) {
  auto n = static_cast<ptrdiff_t>(std::min(xs.size(), max_lookahead_queues));
  return {xs.begin(), std::next(xs.begin(), n)};
}

} // namespace

const task_traits& dispatcher::traits_of(queue_reader& queue,
                                         queued_task& task) {
  if (!task.traits)
    task.traits = queue.traits_of(task.id());
  return *task.traits;
}

passing_task dispatcher::as_passing(const queued_task& task,
                                    ms stop_timeout) const {
  passing_task out{task.queue->product, task.at.priority,
                   task.queue->shape->size,
                   task.traits.value_or(task_traits{})};
  out.end = out.traits.latest_end(now_, stop_timeout);
  return out;
}

// -- a worker for a task ------------------------------------------------------

bool dispatcher::fits_gap(const task_shape& x,
                          const worker_state& worker) const {
  return worker.unused.free > 0
         && worker.unused.idle.less(worker.left.size).covers(x.size)
         && x.matching.contains(worker.what)
         && !is_preempted_for_other(x, worker);
}

bool dispatcher::has_gap(const task_shape& x) const {
  return std::ranges::any_of(reserved_workers_,
                             [&](auto& y) { return fits_gap(x, *y.second); });
}

dispatcher::placement dispatcher::place_in_gap(queue_reader& queue,
                                               queued_task& task,
                                               worker_state& worker) {
  if (!fits_gap(*task.queue->shape, worker))
    return {};
  traits_of(queue, task);
  auto passing = as_passing(task, running_.stop_timeout_on(worker.key));
  // A scheduling client would not report that the attempt is a filler.
  passing.traits.can_fill_gaps &= running_.knows(worker.key);
  auto* own = reservation_of(task);
  worker.future.now = now_;
  auto answer
    = decide_passage(worker.future, worker.ahead_of(own ? own->what.number : 0),
                     now_ - worker.reserved_since, passing);
  if (answer == passage::denied)
    return {};
  return {&worker, true, answer == passage::as_filler};
}

dispatcher::placement dispatcher::find_place(queue_reader& queue,
                                             queued_task& task) {
  auto& x = *task.queue->shape;
  if (x.nodes > 1)
    return find_gang_place(queue, task);
  if (auto* own = reservation_of(task))
    if (auto where = place_in_gap(queue, task, *own->on.front()); where.on)
      return where;
  auto packs = x.is_packed();
  placement out{best_worker(x, packs)};
  // Single-slot functions come in floods, for which the read is too costly.
  auto needs_limit = !x.size.is_plain() || !task.queue->pools.empty()
                     || (has_large_shapes_ && x.kind == "exec");
  if (out.on && needs_limit && traits_of(queue, task).limit != unknown_time
      && has_large_shapes_ && !std::exchange(packs, true))
    if (auto* fullest = best_worker(x, true))
      out.on = fullest;
  if (out.on && !packs)
    return out;
  auto rank = [&](const placement& y) {
    return std::tuple{
      y.fills_gap, x.size.milli_gpus == 0 && y.on->offered.total.milli_gpus > 0,
      y.on->unused.idle[x.size.scarcest()]};
  };
  for (auto& [key, worker] : reserved_workers_)
    if (auto where = place_in_gap(queue, task, *worker);
        where.on && (!out.on || rank(where) <= rank(out)))
      out = where;
  return out;
}

dispatcher::placement dispatcher::admit(queue_reader& queue,
                                        queued_task& task) {
  auto& x = *task.queue;
  auto where = find_place(queue, task);
  if (!where.on || !where.on->unused.idle.covers(x.shape->size)
      || check_quotas(queue, task) || !leases_admit(queue, x)
      || (awaits_store(x.product) && queue.has_outputs(task.id())))
    return {};
  return where;
}

// -- a task for a gap ---------------------------------------------------------

std::shared_ptr<dispatching::lookahead>
dispatcher::look_ahead(queue_reader& queue, task_queue& x) {
  if (x.ahead && now_ - x.ahead->read_at < lookahead_lifetime)
    return x.ahead;
  x.ahead = std::make_shared<dispatching::lookahead>();
  auto& out = *x.ahead;
  out.read_at = now_;
  out.last = x.after;
  for (size_t n = 0; n < max_lookahead_tasks; ++n) {
    out.last = next_waiting(queue, x, out.last);
    if (!out.last)
      break;
    if (queued_task task{&x, *out.last};
        traits_of(queue, task) != task_traits{})
      out.tasks.push_back(std::move(task));
  }
  std::ranges::sort(out.tasks, {}, backfill_order);
  return x.ahead;
}

std::optional<dispatcher::queued_task>
dispatcher::best_candidate(queue_reader& queue, task_queue& x,
                           std::optional<queued_task> best) {
  if (!has_gap(*x.shape) && !best_worker(*x.shape, false))
    return best;
  auto ahead = look_ahead(queue, x);
  const queued_task* refused = nullptr;
  for (auto& task : ahead->tasks) {
    if (best && backfill_order(task) >= backfill_order(*best))
      break;
    // The pieces of a distributed job all get the same answer.
    if (refused && refused->traits == task.traits)
      continue;
    if (!admit(queue, task).on)
      refused = &task;
    else if (queued_task fresh{&x, task.at, queue.traits_of(task.id())};
             !in_flight(task.id()) && is_queued(queue, task)
             && admit(queue, fresh).on)
      return fresh;
  }
  return best;
}

bool dispatcher::backfill(queue_reader& queue, const queued_task& first) {
  if (first.queue->shape->is_foreign)
    return false;
  std::optional<queued_task> best;
  for (auto* x : first_queues(first.queue->in->queues))
    best = best_candidate(queue, *x, std::move(best));
  if (!best)
    return false;
  auto where = find_place(queue, *best);
  auto overtakes = [&](auto* on) {
    return reserve_for_overtaken(*on, first.queue->product);
  };
  if (!overtakes(where.on) && std::ranges::none_of(where.others, overtakes))
    pick_shortest(queue, *best, where);
  return true;
}

void dispatcher::pick_shortest(queue_reader& queue, queued_task& task,
                               placement where) {
  auto& in = *task.queue->in;
  auto is_overtaken = [&](const queued_task& x) {
    return x.queue->shape->reservation != 0
           && may_reserve_on(*x.queue->shape, *where.on);
  };
  if (!task.traits || task.traits->limit == unknown_time
      || std::ranges::none_of(round_.blocked, is_overtaken)
      || reservation_of(task) || line_.is_promoted(in))
    return pick_one(queue, task, where);
  auto best = task;
  for (auto* x : first_queues(in.product->own))
    if (may_reserve_on(*x->shape, *where.on))
      best = best_candidate(queue, *x, best).value_or(best);
  pick_one(queue, best, find_place(queue, best));
}

} // namespace coppice
