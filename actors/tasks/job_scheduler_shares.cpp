// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the JOB_SCHEDULER that shares the workers with other shards, and
// preempts tasks for products that are below their fair shares.

#include "actors/replies.hpp"
#include "actors/tasks/job_scheduler.hpp"
#include "runtime/os/log.hpp"
#include "storage/tables/formats.hpp"

#include <utility>

namespace coppice {

namespace {

constexpr auto demand_update_interval = std::chrono::milliseconds{250};

bool has_competing_shards(const std::optional<cluster_facts>& x) {
  return x && x->shards > 1 && x->format >= sharing_format;
}

} // namespace

// -- handlers -----------------------------------------------------------------

void job_scheduler_state::on_facts(const cluster_facts& x) {
  options.facts = x;
  queue.set_limits(x.limits);
  if (managers.set_managers(x.managers))
    relabel_workers();
  schedule_dispatch();
}

proto::Reply job_scheduler_state::on_demand(const proto::Demand& x) {
  if (x.group() != options.group) {
    read_clock();
    queue.hear(x);
    schedule_dispatch();
  }
  return {};
}

void job_scheduler_state::on_tick() {
  tick_scheduled = false;
  // Dispatch first, so that only tasks that fit nowhere are left. Dispatching
  // also restarts the timer.
  on_dispatch();
  if (has_competing_shards(options.facts))
    tell_demand();
  if (!preemptible.classes.empty() && queue.has_waiting() && !is_settling())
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
  auto competes = has_competing_shards(options.facts)
                  || !preemptible.classes.empty() || is_settling();
  if (((competes && queue.has_waiting()) || has_demanded)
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

void job_scheduler_state::tell_demand() {
  proto::Request request;
  auto& x = *request.mutable_demand();
  read_queue([&](auto& reader) { x = queue.demand(reader); });
  x.set_group(options.group);
  // No reply is needed: a lost report is replaced by the next one, or the
  // previous one expires.
  if (std::exchange(has_demanded, x.items_size() + x.clearings_size() > 0)
      || has_demanded)
    caf::anon_send(options.cluster, std::move(request));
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
