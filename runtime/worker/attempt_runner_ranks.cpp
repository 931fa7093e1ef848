// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What the ranks of gangs tell their leader, and how they follow its orders.

#include "runtime/spec/gang_spec.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/worker/attempt_runner.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace coppice {

void attempt_runner::handle(worker_step& step, worker_attempt& x,
                            run_ready& event) {
  if (!x.rank)
    return;
  x.rank->report.set_host(std::move(event.host));
  x.rank->report.set_port(event.port);
  x.rank->report.set_host_name(std::move(event.host_name));
  table_.report_rank(x.key, x.rank->report);
  step.add(worker_actions::schedule_flush{});
}

void attempt_runner::handle(worker_step& step, worker_attempt& x,
                            run_in_round& event) {
  *x.rank->report.mutable_round() = event.round;
  table_.report_rank(x.key, x.rank->report);
  step.add(worker_actions::schedule_flush{});
  if (x.is_later_rank() || !event.round.is_new())
    return;
  x.checkpoints.continue_after(1); // For `has_saved`.
  table_.checkpoint_refused(x.key, "");
  if (auto due = x.evictions.due_when_named(); !x.delays_drain)
    stop_evicted(step, x, due ? due : x.evictions.due_when_durable());
}

void attempt_runner::report_rank(worker_step& step, worker_attempt& x) {
  if (!x.rank)
    return;
  auto evicted
    = x.is_later_rank()
        ? x.evictions.due_when_named().value_or(
            x.evictions.due_when_durable().value_or(proto::REASON_UNSPECIFIED))
        : proto::REASON_UNSPECIFIED;
  auto& report = x.rank->report;
  if (report.evicted() == evicted && report.is_stopping() == x.stop.has_value())
    return;
  report.set_evicted(evicted);
  report.set_is_stopping(x.stop.has_value());
  table_.report_rank(x.key, report);
  step.add(worker_actions::schedule_flush{});
}

void attempt_runner::report_leak(worker_step& step, worker_attempt& x,
                                 proto::Vital evidence) {
  *evidence.mutable_name()
    += " of rank " + std::to_string(x.rank->info->number());
  *x.rank->report.mutable_leak() = std::move(evidence);
  table_.report_rank(x.key, x.rank->report);
  step.add(worker_actions::schedule_flush{});
}

void attempt_runner::on_rank_order(worker_step& step,
                                   const proto::RankOrder& order) {
  auto* x = find(to_attempt_key(order.ref()));
  if (x && x->rank && x->was_started() && order.has_round())
    return step.add(worker_actions::order_rank{x->key, order});
  if (!x || !x->rank || !x->is_working())
    return;
  if (run_near_memory_limit leak{order.leak()}; order.has_leak())
    handle(step, *x, leak);
  else if (order.has_save() && !x->is_later_rank())
    save_for_rank(step, *x, order.save());
  else if (order.finish() && x->phase() == attempt_phase::running
           && runs_mpi(x->spec->exec()))
    step.add(worker_actions::warn_run{x->key, std::to_string(finish_signal)});
  else if (x->phase() == attempt_phase::preparing
           && std::cmp_equal(order.launch().hosts_size(),
                             x->rank->info->nodes()))
    step.add(worker_actions::order_rank{x->key, order});
}

void attempt_runner::save_for_rank(worker_step& step, worker_attempt& x,
                                   const proto::RankOrder::Save& order) {
  if (order.reason() != proto::NODE_STOPPED
      && order.reason() != proto::NODE_DRAINED)
    return withdraw(step, x, proto::RANK_STOPPED);
  // The order is repeated, so a command that is still starting gets it later.
  if (x.phase() != attempt_phase::running
      || (x.evictions.contains(proto::RANK_STOPPED)
          && x.rank->save.reason() == order.reason()))
    return;
  x.rank->save = order;
  const std::chrono::milliseconds wait{
    std::clamp<int64_t>(order.may_wait_ms(), 0, max_stated_duration.count())};
  // The other rank has the deadline.
  evict(step, x, proto::RANK_STOPPED, eviction_list::no_deadline,
        step.now + wait);
}

} // namespace coppice
