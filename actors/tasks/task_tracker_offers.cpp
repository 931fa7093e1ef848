// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that reuses the work which a node offers:
// commands and folders of earlier attempts.

#include "actors/tasks/task_tracker.hpp"
#include "runtime/health/patience.hpp"
#include "runtime/lease/judgement.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "storage/query/work_offers.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/tables/formats.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

// -- offers -------------------------------------------------------------------

void task_tracker_state::add_offers(const proto::Hello& x,
                                    proto::RegisterCommand& out) {
  if (x.offers().empty() || !expect_format(*store, offers_format))
    return;
  proto::FinishCommand missing;
  auto read = store->read([&](const table_view& view, uint64_t) {
    *out.mutable_offers()
      = leases_for_offers(view, x, cluster.caps, cluster.is_drained(x.node()));
    for (auto& key : undelivered_for_offers(view, x))
      *missing.add_items() = judge_missing(key, book.find(key));
  });
  if (!read)
    log::error(
      "{} cannot read the tasks for which node {} has local progress: {}",
      options.group, x.node(), to_string(read.error()));
  judge(std::move(missing));
}

bool task_tracker_state::has_blocked_offer(const proto::Hello& x,
                                           const proto::LeaseOutcome& outcome) {
  auto granted = static_cast<size_t>(std::ranges::count_if(
    outcome.items(), [](auto& item) { return item.granted(); }));
  auto undelivered = store->read([&](const table_view& view, uint64_t) {
    return undelivered_for_offers(view, x).size();
  });
  // The count also includes the leases that were just granted for offers.
  return undelivered && undelivered.value() > granted;
}

void task_tracker_state::grant_offers(const proto::LeaseCommand& proposed,
                                      const proto::LeaseOutcome& outcome,
                                      std::set<attempt_key>& held,
                                      proto::Welcome& out) {
  spec_reader specs;
  auto read = store->read([&](const table_view& view, uint64_t) {
    out.set_takes_offers(get_format(view) >= offers_format);
    for (auto i = 0; i < outcome.items_size(); ++i) {
      auto& item = proposed.items(i);
      auto& lease = outcome.items(i);
      auto key = to_attempt_key(item.id(), item.attempt());
      proto::Assignment assignment;
      auto* spec = lease.granted()
                     ? specs.describe_assignment(view, key, lease, assignment)
                     : nullptr;
      if (!spec)
        continue;
      *out.add_accepted() = std::move(assignment);
      const worker_key who{item.node(), item.incarnation()};
      auto times = effective_clocks(
        *spec, get_kind(view, spec->kind()).value_or(proto::KindInfo{}));
      book.grant(key, who, times, total_left(times, lease.first_leased_ms()),
                 self->clock().now());
      unconfirmed.add(key, self->clock().now());
      held.erase({key.task, item.offer().attempt()});
      held.insert(key);
    }
  });
  if (!read)
    log::error("{} cannot read the tasks that it leased: {}", options.group,
               to_string(read.error()));
}

// -- waiting for a node -------------------------------------------------------

uint64_t task_tracker_state::node_wait_ms(const proto::FinishCommand::Item& x) {
  if (!x.has_unsaved_work() || x.reason() != proto::NODE_STOPPED
      || cluster.is_in_fleet(x.reporter()) || cluster.is_drained(x.reporter()))
    return 0;
  auto read = store->read([&](const table_view& view, uint64_t) {
    return get_stake(view, to_attempt_key(x.id(), x.attempt()),
                     wall_clock_ms() - state_now());
  });
  auto work = read ? read.value() : std::nullopt;
  if (!work)
    return 0;
  auto wait = patience_for(
    std::chrono::milliseconds{state_now() - work->since_ms},
    silent_node_status::away, true, {options.lease, options.patience});
  return static_cast<uint64_t>(wait.count());
}

void task_tracker_state::stop_waiting_for(const std::set<std::string>& nodes) {
  if (nodes.empty() || !lead.ready)
    return;
  auto until_ms
    = state_now() + std::max(options.lease, options.patience).count();
  auto found = store->read([&](const table_view& view, uint64_t) {
    return end_waits_for(view, nodes, until_ms);
  });
  if (found)
    wake(std::move(found.value()));
  else
    log::error("{} cannot read which tasks wait for a node: {}", options.group,
               to_string(found.error()));
}

} // namespace coppice
