// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that regenerates tasks when a user asks.

#include "actors/replies.hpp"
#include "actors/tasks/task_reads.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/spec/task_files.hpp"
#include "storage/rows/gang_rows.hpp"
#include "storage/rows/regeneration_tables.hpp"
#include "storage/rows/spec_reader.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

proto::Reply
task_tracker_state::regenerate(const proto::RegenerateTaskRequest& x) {
  auto id = parse_task_id(x.id());
  if (!id)
    return refusal(id.error());
  if (x.reason().size() > max_regeneration_words)
    return refusal(ec::invalid_argument, "the reason is too long");
  return read_tables(
    *store, [&](const table_view& view, proto::Reply& reply) -> result<> {
      auto row = get_task(view, id.value());
      if (!row)
        return no_such_task(id.value());
      attempt_key key{id.value(),
                      x.attempt() == 0 ? row->attempt() : x.attempt()};
      auto& out = *reply.mutable_regenerate_task();
      out.set_attempt(key.attempt);
      if (auto ended = get_attempt(view, key.task, key.attempt);
          ended && x.attempt() != 0) {
        *out.mutable_ended() = std::move(*ended);
        return ok();
      }
      COPPICE_TRY(may_regenerate(view, key));
      auto& who = book.find(key)->worker;
      proto::StopAttempts order;
      order.set_reason(proto::TASK_REGENERATED);
      order.set_why(x.reason());
      assign_ref(*order.add_refs(), key);
      send_to(who, std::move(order));
      return ok();
    });
}

result<> task_tracker_state::may_regenerate(const table_view& view,
                                            const attempt_key& key) {
  auto refuse = [&](const std::string& why) {
    return error{ec::conflict, "task " + to_string(key.task)
                                 + " cannot be regenerated: " + why};
  };
  auto spec = spec_reader{}.read(view, key.task).value_or(proto::TaskSpec{});
  auto* held = book.find(key);
  if (!held)
    return refuse(get_task(view, key.task).value_or(proto::TaskRow{}).has_job()
                    ? "name one of its pieces or jobs"
                    : "it is not running");
  if (auto why = why_not_for_rank(
        key.task, get_task(view, key.task).value_or(proto::TaskRow{})))
    return *why;
  if (!resumes(spec.exec()) && !get_checkpoint(view, key.task))
    return refuse("it has neither --resume nor a checkpoint, so it would start "
                  "from scratch");
  if (spec.retry().retry_on() == proto::RETRY_NEVER)
    return refuse("it has --retry-on never, so it would not start again");
  if (!held->checkpoint_refused.empty())
    return refuse("its last checkpoint was not saved: "
                  + held->checkpoint_refused);
  if (client_of(held->worker.node))
    return refuse("it is leased by a scheduling client");
  return ok();
}

proto::Reply task_tracker_state::list_regenerations(
  const proto::RegenerationsRequest& x) const {
  return read_tables(*store, [&](const table_view& view, proto::Reply& reply) {
    auto rows = get_regenerations(view);
    if (!x.of().empty())
      std::erase_if(rows, [&](auto& y) {
        return y.task() != x.of() && y.node() != x.of();
      });
    keep_latest(rows, x.limit());
    reply.mutable_regenerations()->mutable_regenerations()->Add(rows.begin(),
                                                                rows.end());
    return ok();
  });
}

} // namespace coppice
