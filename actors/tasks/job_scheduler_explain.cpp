// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the JOB_SCHEDULER that says why a task waits.

#include "actors/replies.hpp"
#include "actors/tasks/job_scheduler.hpp"
#include "runtime/dispatch/explain.hpp"
#include "runtime/share/share_report.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/share_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

caf::result<proto::Reply> job_scheduler_state::explain(proto::Request& x) {
  auto id = parse_task_id(x.explain().id());
  if (!id)
    return refusal(id.error());
  proto::Reply reply;
  auto read = store->read([&](const table_view& view, uint64_t) {
    auto row = get_task(view, id.value());
    auto queued = row && row->state() == proto::WAITING && row->due_ms() == 0;
    auto task = read_task(view, id.value(), false);
    if (!queued || !task)
      return;
    auto& out = *reply.mutable_explain();
    read_clock();
    auto reader = reader_of(view);
    auto start = queue.forecast(
      reader, id.value().product, row->task_class(),
      {row->priority(), id.value().binding, id.value().sequence});
    ask_other_shards(view, reader.unclear());
    out.add_lines(explain_queued(view, id.value(), row->task_class(), start));
    for (auto& line : describe_start(start, task.value().kind() == "exec"))
      out.add_lines(std::move(line));
    out.set_start_node(start.node);
    if (start.starts_in)
      out.set_start_ms(wall_clock_ms() + start.starts_in->count());
    out.set_stuck(queue.explain(row->task_class()).is_stuck()
                  && task.value().kind() != kind_of_private_queues().name());
    for (auto& line : explain_withheld(row->task_class()))
      out.add_lines(std::move(line));
    for (auto& line : explain_state(task.value(), wall_clock_ms()))
      out.add_lines(std::move(line));
    *out.mutable_task() = std::move(task.value());
    explain_product(view, id.value(), *row, start, out);
  });
  if (!read)
    return refusal(read.error());
  // Only the TASK_TRACKER knows about tasks that are not queued.
  if (!reply.has_explain())
    return self->delegate(tracker, std::move(x));
  return reply;
}

caf::result<proto::Reply>
job_scheduler_state::read_with_waits(proto::Request& x) {
  auto promise = self->make_response_promise<proto::Reply>();
  auto add_waits = [this](const table_view& view, proto::Reply& reply) {
    std::map<std::pair<uint32_t, uint32_t>, proto::QueueWait> by_queue;
    auto add = [&](proto::Task& task) {
      auto has_idle_pieces = task.has_pieces() && task.state() == proto::RUNNING
                             && task.pieces().running() == 0;
      auto id = parse_task_id(task.id());
      auto row = id && !task.paused()
                     && (task.state() == proto::WAITING || has_idle_pieces)
                   ? get_task(view, id.value())
                   : std::nullopt;
      if (!row || !queue.known_class(row->task_class())
          || (has_idle_pieces
                ? row->job().waiting() == 0 || row->has_dependencies()
                : row->state() != proto::WAITING || row->due_ms() != 0))
        return;
      auto [known, is_new]
        = by_queue.try_emplace({id.value().product, row->task_class()});
      if (is_new)
        known->second = find_wait(view, id.value(), *row, task);
      *task.mutable_wait() = known->second;
    };
    if (reply.has_list())
      std::ranges::for_each(*reply.mutable_list()->mutable_tasks(), add);
    if (reply.has_get())
      for (auto& item : *reply.mutable_get()->mutable_items())
        if (item.has_task())
          add(*item.mutable_task());
  };
  // No deadline: the TASK_TRACKER is in this process.
  self->request(tracker, caf::infinite, std::move(x))
    .then(
      [this, promise, add_waits](proto::Reply& reply) mutable {
        read_clock();
        // The list is of use even without the reasons.
        std::ignore = store->read(
          [&](const table_view& view, uint64_t) { add_waits(view, reply); });
        promise.deliver(std::move(reply));
      },
      [promise](const caf::error& why) mutable {
        promise.deliver(refusal(to_error(lost_read(why))));
      });
  return promise;
}

proto::QueueWait job_scheduler_state::find_wait(const table_view& view,
                                                const task_id& id,
                                                const proto::TaskRow& row,
                                                const proto::Task& task) {
  auto reader = reader_of(view);
  auto start = queue.quota_forecast(reader, id.product, row.task_class(),
                                    {row.priority(), id.binding, id.sequence});
  proto::ExplainReply all;
  all.mutable_task()->set_product(task.product());
  all.set_stuck(queue.explain(row.task_class()).is_stuck());
  auto without_cap = explain_queued(view, id, row.task_class(), start);
  all.add_lines(without_cap);
  explain_product(view, id, row, start, all);
  proto::QueueWait out;
  out.set_text(all.lines(0));
  out.set_cause(out.text() != without_cap ? proto::QueueWait::CAP
                : start.pool              ? proto::QueueWait::POOL
                : all.stuck()             ? proto::QueueWait::NO_NODE
                                          : proto::QueueWait::RESOURCES);
  return out;
}

caf::result<proto::Reply> job_scheduler_state::count(proto::Request& x) {
  auto& stuck = *x.mutable_counts()->mutable_stuck();
  stuck.Clear();
  auto read = store->read([&](const table_view& view, uint64_t) {
    std::map<uint32_t, bool> fits_no_node;
    for (auto& y : get_queues(view)) {
      auto [known, is_new] = fits_no_node.try_emplace(y.task_class);
      if (is_new)
        known->second = queue.explain(y.task_class).is_stuck();
      if (known->second
          || exceeded_cap(queue.shares().limits_of(y.product), {},
                          charge_of_class(view, y.task_class)))
        for (auto& first : get_queued(view, y, 1))
          stuck.Add(to_string(first.id));
    }
  });
  if (!read)
    return refusal(read.error());
  return self->delegate(tracker, std::move(x));
}

std::string job_scheduler_state::explain_queued(const table_view& view,
                                                const task_id& id,
                                                uint32_t task_class,
                                                const start_forecast& start) {
  if (start.pool)
    return start.yields_quota
             ? "the free places of the pool '" + start.pool->name
                 + "' are reserved for a task that is ahead in line"
             : describe_full(*start.pool);
  if (queue.awaits_store(id.product) && reader_of(view).has_outputs(id))
    return "the file store has no space for the outputs of earlier tasks; see "
           "'coppice files'";
  auto known = pools_clear_to.find(id.product);
  if (id.binding > 1 && queue.has_pools(task_class)
      && (known == pools_clear_to.end() || known->second < id.binding))
    return "its product moved to this shard, and tasks in the same pools may"
           " still be running in the old one";
  auto why = queue.explain(task_class);
  if (start.is_reserved)
    why.reserved_on = start.node;
  return to_string(why);
}

void job_scheduler_state::explain_product(const table_view& view,
                                          const task_id& id,
                                          const proto::TaskRow& row,
                                          const start_forecast& start,
                                          proto::ExplainReply& out) {
  auto product = id.product;
  auto size = charge_of_class(view, row.task_class());
  auto& shares = queue.shares();
  auto leased = get_leased(view, product);
  auto now_ms = store->clock().at(self->clock().now());
  explain_share({out.task().product(), shares.limits_of(product),
                 std::max(shares.of(product).held, from_room(leased.room())),
                 shares.capacity(), size, now_ms - row.changed_ms(),
                 now_ms - leased.changed_ms(),
                 backlogs[product].is_growing(read_clock()),
                 start.yields_quota && !start.pool},
                wall_clock_ms(), out);
}

} // namespace coppice
