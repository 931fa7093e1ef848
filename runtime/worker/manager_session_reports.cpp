// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// When a worker sends reports, keep-alives and pulls.

#include "runtime/dispatch/offer_messages.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/worker/manager_session.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// How long an update waits for further updates while attempts run.
constexpr std::chrono::milliseconds min_flush_interval{2};

/// Maximum number of numbered reports that are not acknowledged.
constexpr size_t max_reports_in_flight = 4;

/// Even a quiet shard gets a report and a pull this often, in case its leader
/// has lost track of the worker.
constexpr std::chrono::minutes quiet_interval{5};

} // namespace

// -- timers -------------------------------------------------------------------

void manager_session::on_tick(worker_step& step) {
  runner_.on_tick(step);
  if (is_connected()) {
    send_periodic(step);
  } else if (shutdown_ && !step.is_restarting) {
    // Sync the folders early: without a manager, uploads are unlikely to
    // succeed, and the machine may lose power before the shutdown ends.
    runner_.sync_folders(step);
  }
  quit_if_done(step);
}

void manager_session::send_periodic(worker_step& step) {
  auto interval = keepalive_interval();
  if (step.now - reported_at_ >= (link_.is_idle ? quiet_interval : interval)
      || (runner_.table().news() && may_send_report())
      || (holds_nothing() && link_.has_unsent_logs != (step.unsent_logs > 0)))
    send_report(step);
  auto has_expired = link_.pulls.expire(step.now);
  if (has_expired)
    runner_.set_active(false);
  // A smaller part of the slots is no reason to invalidate the offer.
  if (step.now - pulled_at_ >= quiet_interval
      || (has_expired && is_pull_outdated(step))) {
    send_pull(step);
  } else if (step.now - details_checked_at_ >= interval) {
    details_checked_at_ = step.now;
    update_pull(step, true);
  }
}

void manager_session::on_flush(worker_step& step) {
  if (runner_.needs_hello())
    reconnect(step, {});
  auto is_idle = runner_.attempts().empty() && link_.reports_in_flight == 0;
  auto delay = flushed_at_ + min_flush_interval - step.now;
  if (!is_connected()) {
    save_ends(step);
  } else if (!is_idle && delay.count() > 0) {
    step.add(worker_actions::schedule_flush{delay});
  } else {
    flushed_at_ = step.now;
    while (runner_.has_urgent_updates() && may_send_report())
      send_report(step);
    update_pull(step);
  }
  quit_if_done(step);
}

std::chrono::milliseconds manager_session::tick_interval() const {
  using std::chrono::milliseconds;
  return std::clamp(keepalive_interval() / 4, milliseconds{5},
                    milliseconds{250});
}

std::chrono::milliseconds manager_session::keepalive_interval() const {
  return std::min(options_.keepalive, lease_ / 3);
}

// -- reports ------------------------------------------------------------------

bool manager_session::may_send_report() const {
  return link_.reports_in_flight < max_reports_in_flight;
}

bool manager_session::holds_nothing() const {
  auto& table = runner_.table();
  return runner_.attempts().empty() && table.running() + table.finished() == 0;
}

void manager_session::send_report(worker_step& step) {
  runner_.check_lease(step);
  proto::Report x;
  x.set_node(options_.hello.node());
  x.set_incarnation(options_.hello.incarnation());
  x.set_is_idle(holds_nothing());
  x.set_unsent_logs(step.unsent_logs);
  link_.has_unsent_logs = step.unsent_logs > 0;
  for (auto& key : runner_.awaiting_lease())
    assign_ref(*x.add_awaits_lease(), key);
  // Reports that wait for the manager's disk must not delay a keep-alive.
  if (may_send_report()) {
    x.set_number(++link_.last_report);
    runner_.fill(x);
    x.set_sent_ms(step.wall_ms);
    for (auto& end : *x.mutable_finishes())
      if (auto age = static_cast<int32_t>(step.wall_ms - end.exit_age_ms());
          end.has_exit_age_ms())
        end.set_exit_age_ms(static_cast<uint32_t>(std::max(age, 0)));
    ++link_.reports_in_flight;
  }
  reported_at_ = step.now;
  step.add(worker_actions::send_report{std::move(x)});
}

void manager_session::on_ack(worker_step& step, uint64_t number,
                             const proto::ReportAck& x,
                             std::chrono::nanoseconds sent) {
  if (x.has_error())
    return on_failure(step, "a report was refused: " + x.error().message());
  record_shards(step, x.shards());
  runner_.on_drain_orders(step, x);
  follow_renewal(step, x, sent);
  if (number == 0)
    return;
  --link_.reports_in_flight;
  // Reset the backoff only here: a manager may welcome a worker but refuse its
  // reports.
  backoff_.found();
  runner_.on_acknowledged(step, number);
  if (runner_.has_urgent_updates() || is_pull_outdated(step))
    step.add(worker_actions::schedule_flush{});
  quit_if_done(step);
}

void manager_session::follow_renewal(worker_step& step,
                                     const proto::ReportAck& x,
                                     std::chrono::nanoseconds sent) {
  // Only an answer can end a drain.
  link_.is_idle = x.is_idle() && holds_nothing() && !runner_.is_drained();
  if (!x.is_idle()) {
    renew(step, sent);
    for (auto& ref : x.may_start())
      runner_.confirm_lease(step, to_attempt_key(ref));
    return;
  }
  runner_.let_lease_lapse();
  // Attempts have arrived since that report, and need a renewal.
  if (!runner_.attempts().empty())
    send_report(step);
}

// -- pulls --------------------------------------------------------------------

void manager_session::update_pull(worker_step& step, bool with_details) {
  if (link_.pulls.is(pull_schedule::mode::muted))
    return;
  auto has_new_details = [&] {
    return link_.running_version != runner_.running_version()
           || link_.last_details
                != pull_details{runner_.reservations().starts,
                                runner_.products_awaiting_store()};
  };
  if (is_pull_outdated(step) || (with_details && has_new_details()))
    send_pull(step, is_quiet());
}

void manager_session::send_pull(worker_step& step, bool is_last) {
  auto x = options_.pull;
  // A leader that assigns tasks knows these, and they are most of a pull.
  if (link_.last_assignments > 0
      && link_.pulls.is(pull_schedule::mode::active)) {
    x.clear_kinds();
    x.clear_labels();
  }
  // Read the reservations before the offer: a reservation ends only after its
  // task has taken the slots.
  auto reserved = runner_.reservations();
  holdings held;
  auto slots = runner_.offer(step, &held);
  write_offer(slots, reserved, x, step.now_ms());
  write_holdings(held, x);
  if (auto running = runner_.running_since(link_.running_version))
    write_running(*running, step.now_ms(), x);
  for (auto [product, were_short] : runner_.take_recent_ends())
    (*x.mutable_ended())[product] = were_short;
  if (auto version = options_.files->version();
      std::exchange(link_.files_version, version) != version)
    *x.mutable_cached() = options_.files->list();
  link_.last_details = {reserved.starts, runner_.products_awaiting_store()};
  for (auto product : link_.last_details.second)
    x.add_awaits_store(product);
  x.set_seen(link_.last_assignments);
  x.set_connection(link_.number);
  x.set_is_last(is_last);
  link_.pulls.sent(is_last);
  link_.last_pull.emplace(slots, std::move(reserved.line),
                          reserved.moved_starts, reserved.is_shared, x.seen());
  pulled_at_ = step.now;
  step.add(worker_actions::send_pull{std::move(x)});
}

void manager_session::subtract_from_offer(const proto::Assignments& x) {
  // Assignments without tasks ask for a pull, and reservations need to know
  // the time limits.
  auto& last = link_.last_pull;
  if (x.items().empty() || !last || last->last_assignments + 1 != x.number()
      || !last->reservations.empty()
      || link_.running_version != runner_.running_version())
    return;
  auto slots = last->slots;
  for (auto& item : x.items()) {
    auto i = runner_.attempts().find(to_attempt_key(item.ref()));
    if (i == runner_.attempts().end())
      return;
    slots = slots.less(size_of(*i->second.spec));
  }
  last->slots = slots;
  last->last_assignments = x.number();
}

bool manager_session::is_pull_outdated(const worker_step& step) const {
  auto reserved = runner_.reservations();
  return link_.files_version != options_.files->version()
         || link_.last_pull
              != pull_state{runner_.offer(step), std::move(reserved.line),
                            reserved.moved_starts, reserved.is_shared,
                            link_.last_assignments};
}

} // namespace coppice
