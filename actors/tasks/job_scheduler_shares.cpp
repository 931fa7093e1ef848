// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the JOB_SCHEDULER that shares the workers with other shards, and
// preempts tasks for products that are below their fair shares.

#include "actors/replies.hpp"
#include "actors/tasks/job_scheduler.hpp"
#include "runtime/group_name.hpp"
#include "runtime/os/log.hpp"

#include <utility>

namespace coppice {

namespace {

constexpr auto demand_update_interval = std::chrono::milliseconds{250};

/// How often waiting tasks are considered although nothing has happened: time
/// passes for reservations, and cancelled tasks leave the queue unannounced.
constexpr auto queue_poll_interval = std::chrono::seconds{1};

bool has_competing_shards(const std::optional<cluster_facts>& x) {
  return x && x->shards > 1;
}

} // namespace

// -- handlers -----------------------------------------------------------------

void job_scheduler_state::on_facts(const cluster_facts& x) {
  auto has_new_shards = !options.facts || options.facts->shards != x.shards;
  options.facts = x;
  // Quiet workers get no other message with that number.
  if (has_new_shards && x.shards > 1)
    for (auto& [key, w] : workers)
      request_pulls(w);
  if (has_competing_shards(x))
    demands.set_shards(x.shards, shard_of_group(options.group).value_or(0));
  queue.set_limits(x.limits);
  if (managers.set_managers(x.managers))
    relabel_workers();
  schedule_dispatch();
}

proto::Reply job_scheduler_state::on_demand(const proto::Demand& x) {
  if (x.group() != options.group) {
    read_clock();
    queue.hear(x);
    if (auto shard = shard_of_group(x.group()); shard && x.is_first()) {
      demands.on_new_leader(*shard);
      send_demands();
    }
    schedule_dispatch();
  }
  return {};
}

void job_scheduler_state::on_tick() {
  tick_scheduled = false;
  auto now = read_clock();
  watches.expire(now);
  if (!std::exchange(has_updates, is_settling()) && preemptible.classes.empty()
      && !queue.holds_back() && now - polled_at < queue_poll_interval)
    return keep_ticking();
  polled_at = now;
  // Dispatch first, so that only tasks that fit nowhere are left. Dispatching
  // also restarts the timer.
  on_dispatch();
  if (has_competing_shards(options.facts))
    update_demand();
  if (!preemptible.classes.empty() && queue.has_waiting() && !is_settling()
      && !stale.is_awaited(now))
    make_room();
}

// -- parts --------------------------------------------------------------------

std::chrono::milliseconds job_scheduler_state::read_clock() {
  auto now = std::chrono::duration_cast<std::chrono::milliseconds>(
    self->clock().now().time_since_epoch());
  queue.set_time(now);
  return now;
}

bool job_scheduler_state::is_settling() const {
  auto rivals = has_competing_shards(options.facts) ? 1u : 0u;
  return (!options.facts || inherited_products + rivals > 1)
         && self->clock().now() < settled_at;
}

void job_scheduler_state::keep_ticking() {
  if ((needs_offers() || demands.has_work() || !watches.empty())
      && !std::exchange(tick_scheduled, true))
    self->delayed_send(self, demand_update_interval, atom::tick::value);
}

table_queue_reader job_scheduler_state::reader_of(const table_view& view) {
  return {view, queue, pools_clear_to, specs,
          store->clock().at(self->clock().now())};
}

void job_scheduler_state::read_queue(
  const std::function<void(queue_reader&)>& f) {
  auto read = store->read([&](const table_view& view, uint64_t) {
    auto reader = reader_of(view);
    f(reader);
    ask_other_shards(view, reader.unclear());
  });
  if (!read)
    log::error("{} cannot read its queue: {}", options.group,
               to_string(read.error()));
}

void job_scheduler_state::update_demand() {
  proto::Demand x;
  read_queue([&](auto& reader) { x = queue.demand(reader); });
  // The first task changes with each start, and matters only at a cap.
  for (auto& item : *x.mutable_items())
    if (!queue.shares().is_capped(item.product())) {
      item.clear_binding();
      item.clear_sequence();
    }
  demands.update(std::move(x), read_clock());
  send_demands();
}

void job_scheduler_state::send_demands() {
  if (!options.cluster)
    return;
  for (auto& x : demands.take_due(read_clock())) {
    auto answered = [this, shard = x.to_shard()](bool is_delivered) {
      demands.on_answer(shard, is_delivered, read_clock());
      keep_ticking();
      if (is_delivered)
        send_demands();
    };
    proto::Request request;
    *request.mutable_demand() = std::move(x);
    request.mutable_demand()->set_group(options.group);
    // No deadline: the DIRECTORY is in this process, and has its own.
    self->request(options.cluster, caf::infinite, std::move(request))
      .then([answered](const proto::Reply& y) { answered(!y.has_error()); },
            [answered](const caf::error&) { answered(false); });
  }
}

void job_scheduler_state::make_room() {
  // No deadline: the TASK_TRACKER is in this process, and ends with this actor.
  self->request(tracker, caf::infinite, preemptible)
    .then(
      [this](const movable_answer& x) {
        if (!x.items.empty())
          read_queue([&](auto& reader) {
            self->send(tracker, move_order{queue.make_room(reader, x.items)});
          });
      },
      [](const caf::error&) { /* The next leader asks again. */ });
}

} // namespace coppice
