// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that answers clients.

#include "actors/replies.hpp"
#include "actors/tasks/task_reads.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "planning/runs/retry_preview.hpp"
#include "planning/runs/retry_warnings.hpp"
#include "planning/runs/run_retries.hpp"
#include "runtime/dispatch/explain.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/lease/live_task.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/spec/dependencies.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/query/approvals.hpp"
#include "storage/query/blocked_tasks.hpp"
#include "storage/query/held_alerts.hpp"
#include "storage/query/late_pieces.hpp"
#include "storage/query/restarting_tasks.hpp"
#include "storage/query/reuse_query.hpp"
#include "storage/query/run_jobs.hpp"
#include "storage/query/work_offers.hpp"
#include "storage/rows/approval_rows.hpp"
#include "storage/rows/share_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_counts.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

void add_refs(google::protobuf::RepeatedPtrField<proto::TaskRef>& out,
              const std::vector<task_id>& ids) {
  for (auto& id : ids)
    *out.Add() = to_ref(id);
}

/// Adds an item to *out* for each of *ids*, with the error if there is one, and
/// calls *f* with the id, what was said about it, and the item.
void answer_items(const std::vector<task_id>& ids, const auto& said, auto& out,
                  auto f) {
  for (auto i = 0; i < said.size(); ++i) {
    auto& id = ids[static_cast<size_t>(i)];
    auto& item = *out.Add();
    item.set_id(to_string(id));
    if (said[i].has_error())
      *item.mutable_error() = said[i].error();
    f(id, said[i], item);
  }
}

/// Maximum number of jobs named when a job waits for others.
constexpr size_t max_named = 10;

result<> check_decision(const proto::HoldRequest& x) {
  if (x.decision() != proto::TaskAction::APPROVED
      && x.decision() != proto::TaskAction::REJECTED)
    return error{ec::invalid_argument,
                 "this version does not know the decision"};
  if (x.reason().size() > max_decision_reason_bytes)
    return error{ec::invalid_argument, "the reason is longer than 1 KiB"};
  return ok();
}

/// Explains what a job of a run waits for, or a run that has not started.
std::vector<std::string> explain_run(const table_view& view,
                                     const proto::Task& x) {
  std::vector<std::string> out;
  run_memo memo;
  for (auto& text : x.after()) {
    if (x.reason() != proto::AFTER_OTHERS || out.size() == max_named)
      break;
    if (text == "*")
      out.emplace_back("it waits for all jobs without after = \"*\"");
    auto id = parse_task_id(text);
    auto before = id ? read_task(view, id.value(), false, memo) : id.error();
    if (before && !has_ended(before.value().state()))
      out.push_back(before.value().name() + " (" + text + ") is "
                    + state_name(before.value().state()));
  }
  auto id = parse_task_id(x.id());
  auto spec
    = id && x.queued() ? spec_reader{}.read(view, id.value()) : std::nullopt;
  if (!spec)
    return out;
  auto& run = spec->flow();
  if (!run.trigger().empty() && run.overlap() != proto::OVERLAP_ALLOW)
    out.push_back("its trigger " + run.trigger()
                  + " allows only one run at a time");
  if (run.flow().runs() > 0)
    out.push_back("its flow has runs = " + std::to_string(run.flow().runs()));
  return out;
}

} // namespace

caf::result<proto::Reply> task_tracker_state::on_request(proto::Request& x) {
  if (x.has_hold() || x.has_retry() || x.has_retry_latest())
    if (auto reply = read_tables(
          *store,
          [&](auto& view, proto::Reply&) { return check_approvers(view, x); });
        reply.has_error())
      return reply;
  switch (x.kind_case()) {
    case proto::Request::kList:
      return list_reply(*store, x.list(), live_amendment());
    case proto::Request::kGet:
      return get(*x.mutable_get());
    case proto::Request::kNodes:
      return nodes();
    case proto::Request::kCounts:
      return count(x.counts());
    case proto::Request::kUsage:
      return usage(x.usage());
    case proto::Request::kCancel:
      return cancel(x.cancel(), owner_named_by(x.by()));
    case proto::Request::kRetry:
      return retry(x.retry(), owner_named_by(x.by()));
    case proto::Request::kRetryLatest:
      return retry(x.retry_latest(), owner_named_by(x.by()));
    case proto::Request::kPreviewRetry:
      return read_tables(
        *store, [&](const table_view& view, proto::Reply& out) -> result<> {
          *out.mutable_retry()->add_items()
            = COPPICE_TRY(preview_retry(view, x.preview_retry()));
          return ok();
        });
    case proto::Request::kChange:
      return on_change(x);
    case proto::Request::kHold:
      return hold(x.hold(), owner_named_by(x.by()));
    case proto::Request::kExplain:
      return explain(x.explain());
    case proto::Request::kLog:
      return read_log(*x.mutable_log());
    case proto::Request::kAttach:
      return attach(x);
    case proto::Request::kCheckToken:
      return check_token(x.check_token().token());
    case proto::Request::kSeries:
      return read_series(x.series());
    case proto::Request::kFolder:
      return read_folder(*x.mutable_folder());
    case proto::Request::kRegenerateTask:
      return regenerate(x.regenerate_task());
    case proto::Request::kTaskRegenerations:
      return list_regenerations(x.task_regenerations());
    default:
      return refusal(ec::protocol_violation,
                     "this version of Coppice does not know this request");
  }
}

// -- reads --------------------------------------------------------------------

task_amendment task_tracker_state::live_amendment() const {
  return [this](const task_id& id, proto::Task& task) {
    merge_live(book.find({id, task.attempt()}), task);
    if (is_node_silent({id, task.attempt()})) {
      task.set_node_silent(true);
      task.clear_usage();
      task.clear_estimated_end_ms();
    }
    if (auto left = book.time_left({id, task.attempt()}, self->clock().now()))
      task.set_deadline_ms(wall_clock_ms() + left->count());
    if (task.has_gang())
      merge_live_ranks(book, task);
    auto& parts = task.has_jobs() ? task.jobs() : task.pieces();
    if (parts.running() == 0 || has_ended(task.state()))
      return;
    auto share = 0.0;
    for (auto& key : live_parts(parts))
      share += std::clamp(book.find(key)->progress.percent(), 0.0, 100.0);
    auto& progress = *task.mutable_progress();
    progress.set_percent(progress.percent() + share / parts.count());
  };
}

bool task_tracker_state::is_node_silent(const attempt_key& key) const {
  auto* held = book.find(key);
  if (!held || client_of(held->worker.node))
    return false;
  auto* session = sessions.find(held->worker);
  return (session && !session->is_connected) || book.silence_of(key);
}

std::vector<attempt_key>
task_tracker_state::live_parts(const proto::Pieces& x) const {
  auto first = parse_task_id(x.first());
  if (!first)
    return {};
  id_range range{first.value(), x.count()};
  return book.held_between(range.first, range.last());
}

proto::Reply task_tracker_state::explain(const proto::ExplainRequest& x) {
  auto id = parse_task_id(x.id());
  if (!id)
    return refusal(id.error());
  return read_tables(
    *store, [&](const table_view& view, proto::Reply& reply) -> result<> {
      auto task = COPPICE_TRY(read_task(view, id.value(), false));
      auto& out = *reply.mutable_explain();
      auto* held = book.find({id.value(), task.attempt()});
      merge_live(held, task);
      auto is_preparing = held && held->started_ms == 0;
      for (auto& line : explain_state(task, wall_clock_ms(), is_preparing))
        out.add_lines(std::move(line));
      for (auto& line : orders.explain(book, {id.value(), task.attempt()}))
        out.add_lines(std::move(line));
      if (auto line = silences.explain({id.value(), task.attempt()}, book))
        out.add_lines(std::move(*line));
      for (auto& line :
           gangs.explain(view, book, sessions, {id.value(), task.attempt()}))
        out.add_lines(std::move(line));
      if (auto line = explain_node_wait(view, task); !line.empty())
        out.add_lines(std::move(line));
      for (auto& line : explain_run(view, task))
        out.add_lines(std::move(line));
      if (auto line = explain_reuse(view, id.value()); !line.empty())
        out.add_lines(std::move(line));
      out.set_stuck(std::ranges::any_of(task.dependencies(), is_blocked));
      *out.mutable_task() = std::move(task);
      return ok();
    });
}

proto::Reply task_tracker_state::count(const proto::CountsRequest& x) const {
  return read_tables(*store, [&](const table_view& view, proto::Reply& reply) {
    auto& out = *reply.mutable_counts()
      = count_work(view, wall_clock_ms(), {x.stuck().begin(), x.stuck().end()});
    warn_of_held_alerts(view, {state_now(), wall_clock_ms()}, out);
    warn_of_unsaved(book, out);
    note_pools_of_parents(view, count_parent_slots(book, out), out);
    note_unmet_dependencies(view, out);
    note_approvals(view, out);
    note_idle_tasks(book, wall_clock_ms(), out);
    warn_of_futile_restarts(view, state_now(), out);
    note_continuing_tasks(view, book.select([](auto&) { return true; }), out);
    name_products(view, out);
    if (x.by_product())
      count_products(view, state_now(), out);
    return ok();
  });
}

proto::Reply task_tracker_state::usage(const proto::UsageRequest& x) const {
  return read_tables(*store, [&](const table_view& view, proto::Reply& reply) {
    *reply.mutable_usage() = sum_usage(view, x, wall_clock_ms());
    return ok();
  });
}

proto::Reply task_tracker_state::nodes() {
  return read_tables(*store, [&](const table_view& view, proto::Reply& reply) {
    for (auto& row : get_nodes(view)) {
      auto leased = book.count({row.name(), row.incarnation()});
      auto* w = sessions.find({row.name(), row.incarnation()});
      // Nobody misses a scheduling client that is gone.
      if ((client_of(row.name()) && leased == 0 && !(w && w->is_connected))
          || is_private_client(row.name()) || is_forgotten(row))
        continue;
      auto& out = *reply.mutable_nodes()->add_nodes();
      describe_node(row, out);
      out.set_leased(static_cast<uint32_t>(leased));
      if (w) {
        out.set_connected(w->is_connected);
        out.set_heard_ms(w->heard_ms);
        out.set_unsent_logs(w->is_connected ? w->unsent_logs : 0);
      }
    }
    return ok();
  });
}

// -- changes ------------------------------------------------------------------

caf::result<proto::Reply> task_tracker_state::change(proto::Command x,
                                                     change_reader f) {
  auto promise = self->make_response_promise<proto::Reply>();
  propose(std::move(x),
          [f = std::move(f), promise](proto::Outcome& outcome) mutable {
            proto::Reply reply;
            if (outcome.has_error())
              *reply.mutable_error() = outcome.error();
            else
              f(outcome, reply);
            promise.deliver(std::move(reply));
          });
  return promise;
}

result<> task_tracker_state::name_late_pieces(const std::vector<task_id>& ids,
                                              proto::Command& out) const {
  return store->read(
    [&](const table_view& view, uint64_t) { add_late_pieces(view, ids, out); });
}

void task_tracker_state::stop_cancelled(const task_id& id,
                                        const proto::CancelOutcome::Item& said,
                                        proto::Reason why) {
  if (said.state() != proto::LEASED)
    return;
  // JOB_SCHEDULER may not have passed on the lease yet.
  if (!said.stopping().empty() || !book.find({id, said.attempt()}))
    changes.recent_until = self->clock().now() + options.lease;
  std::vector<attempt_key> keys;
  if (said.stopping().empty())
    keys.push_back({id, said.attempt()});
  for (auto& x : said.stopping()) {
    id_range range{from_ref(x.first()), x.count()};
    for (auto& key : book.held_between(range.first, range.last()))
      keys.push_back(key);
  }
  for (auto& key : keys) {
    book.stopping(key, why, self->clock().now());
    if (auto* held = book.find(key))
      stop_attempt(held->worker, key, why);
  }
}

caf::result<proto::Reply>
task_tracker_state::cancel(const proto::CancelRequest& x,
                           const std::string& by) {
  auto ids = parse_ids(x.ids());
  if (!ids)
    return refusal(ids.error());
  proto::Command command;
  command.set_by(by);
  command.mutable_cancel()->set_now(x.now());
  command.mutable_cancel()->set_only_waiting(x.only_waiting());
  add_refs(*command.mutable_cancel()->mutable_ids(), ids.value());
  if (auto named = name_late_pieces(ids.value(), command); !named)
    return refusal(named.error());
  return change(
    std::move(command),
    [this, ids = ids.value()](proto::Outcome& outcome, proto::Reply& reply) {
      answer_items(ids, outcome.cancel().items(),
                   *reply.mutable_cancel()->mutable_items(),
                   [this](const task_id& id, const auto& said, auto& item) {
                     item.set_state(said.state());
                     stop_cancelled(id, said, proto::CANCEL_REQUESTED);
                   });
    });
}

void task_tracker_state::on_overdue(const overdue_tasks& xs) {
  for (auto& ids : in_batches(xs.items, options.batch.items)) {
    proto::Command command;
    command.mutable_cancel()->set_reason(xs.why);
    add_refs(*command.mutable_cancel()->mutable_ids(), ids);
    propose(std::move(command), [this, ids](proto::Outcome& outcome) {
      for (auto i = 0; i < outcome.cancel().items_size(); ++i)
        stop_cancelled(ids[static_cast<size_t>(i)], outcome.cancel().items(i),
                       proto::CANCEL_REQUESTED);
    });
  }
}

caf::result<proto::Reply> task_tracker_state::hold(const proto::HoldRequest& x,
                                                   const std::string& by) {
  auto ids = parse_ids(x.ids());
  if (!ids)
    return refusal(ids.error());
  proto::Command command;
  command.set_by(by);
  command.mutable_hold()->set_resume(x.resume());
  if (x.decision() != proto::TaskAction::UNKNOWN) {
    if (auto okay = check_decision(x); !okay)
      return refusal(okay.error());
    command.mutable_hold()->set_decision(x.decision());
    command.mutable_hold()->set_reason(x.reason());
  }
  add_refs(*command.mutable_hold()->mutable_ids(), ids.value());
  if (auto named = name_late_pieces(ids.value(), command); !named)
    return refusal(named.error());
  return change(
    std::move(command),
    [this, ids = ids.value()](proto::Outcome& outcome, proto::Reply& reply) {
      std::vector<ready_queue> ready;
      answer_items(ids, outcome.hold().items(),
                   *reply.mutable_hold()->mutable_items(),
                   [&](const task_id& id, const auto& said, auto& item) {
                     item.set_state(said.state());
                     if (said.task_class() != 0)
                       ready.push_back({id.product, said.task_class()});
                   });
      mark_ready(ready);
    });
}

caf::result<proto::Reply>
task_tracker_state::retry(const proto::RetryRequest& x, const std::string& by) {
  auto planned = store->read(
    [&](const table_view& view, uint64_t) { return plan_retry(view, x); });
  if (!planned)
    return refusal(planned.error());
  return propose_retry(std::move(planned.value()), by);
}

caf::result<proto::Reply>
task_tracker_state::retry(const proto::RetryLatestRequest& x,
                          const std::string& by) {
  auto planned = store->read([&](const table_view& view, uint64_t) {
    return plan_retry(view, x, options.max_payload_bytes);
  });
  if (!planned)
    return refusal(planned.error());
  return propose_retry(std::move(planned.value()), by);
}

caf::result<proto::Reply>
task_tracker_state::propose_retry(result<proto::RetryCommand> x,
                                  const std::string& by) {
  if (!x)
    return refusal(x.error());
  auto warning = store->read([&](const table_view& view, uint64_t) {
    return warn_of_retry(view, x.value());
  });
  if (!warning)
    return refusal(warning.error());
  std::vector<task_id> ids;
  for (auto& id : x.value().ids())
    ids.push_back(from_ref(id));
  auto keeps_specs = x.value().spec().empty();
  proto::Command command;
  command.set_by(by);
  *command.mutable_retry() = std::move(x.value());
  return change(std::move(command), [this, ids, keeps_specs,
                                     warning](proto::Outcome& outcome,
                                              proto::Reply& reply) {
    std::vector<ready_queue> ready;
    auto& out = *reply.mutable_retry();
    answer_items(ids, outcome.retry().items(), *out.mutable_items(),
                 [&](const task_id& id, const auto& said, auto& item) {
                   if (said.has_error())
                     return;
                   ready.push_back({id.product, said.task_class()});
                   item.set_warning(warning.value());
                 });
    mark_ready(ready);
    if (!keeps_specs)
      return;
    auto read = store->read(
      [&](const table_view& view, uint64_t) { add_origins(view, out); });
    if (!read)
      log::error("{} cannot read the runs that were retried: {}", options.group,
                 to_string(read.error()));
  });
}

} // namespace coppice
