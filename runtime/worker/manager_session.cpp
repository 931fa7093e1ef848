// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How a worker connects, takes orders and shuts down.

#include "runtime/worker/manager_session.hpp"

#include "runtime/dispatch/offer_messages.hpp"
#include "runtime/refusal.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// How long a shutdown waits for acknowledgements when nothing runs any more.
constexpr std::chrono::seconds final_ack_timeout{2};

} // namespace

manager_session::manager_session(session_options options,
                                 attempt_runner& runner)
  : options_(std::move(options)),
    runner_(runner),
    link_{options_.first_connection},
    backoff_(options_.backoff_min, options_.backoff_max),
    rng_(options_.seed) {}

// -- connecting ---------------------------------------------------------------

void manager_session::start(worker_step& step,
                            std::vector<kept_attempt> commands) {
  runner_.adopt(step, std::move(commands), options_.saved_ends);
  step.add(worker_actions::schedule_search{});
}

void manager_session::on_manager_found(worker_step& step) {
  runner_.check_lease(step);
  auto hello = options_.hello;
  hello.set_connection(link_.number);
  runner_.add_offers(hello);
  runner_.table().fill(hello);
  for (auto& label : options_.pull.labels())
    if (!hello.offers().empty()
        && std::ranges::count(hello.labels(), label) == 0)
      hello.add_abilities(label);
  for (auto& end : options_.saved_ends)
    (*hello.add_finishes() = end).clear_exit_age_ms();
  step.add(worker_actions::send_hello{std::move(hello)});
}

void manager_session::on_welcome(worker_step& step, const proto::Welcome& x,
                                 std::chrono::nanoseconds sent) {
  if (code_of(x.error()) == ec::not_leader) {
    reconnect(step, backoff_.after_follower(rng_()));
    if (backoff_.election_is_news())
      step.write_log(log::level::warn, "finds no leader: {}",
                     x.error().message());
    return;
  }
  if (x.has_error())
    return on_failure(step, "the manager refuses it: " + x.error().message());
  link_.is_connected = true;
  step.add(worker_actions::accept_manager{});
  options_.saved_ends.clear();
  saved_count_ = 0;
  step.add(worker_actions::forget_ends{});
  if (x.lease_ms() > 0)
    lease_ = std::chrono::milliseconds{x.lease_ms()};
  renew(step, sent);
  record_shards(step, x.shards());
  auto& table = runner_.table();
  step.write_log(log::level::info,
                 "is connected to a manager and holds {} attempts",
                 table.running() + table.finished());
  runner_.on_connected(step, x);
  for (auto& key : runner_.awaiting_lease())
    runner_.confirm_lease(step, key);
  if (table.news())
    send_report(step);
  send_pull(step);
}

void manager_session::on_failure(worker_step& step, const std::string& why) {
  reconnect(step, backoff_.after_loss(rng_()));
  step.write_log(backoff_.loss_is_news() ? log::level::warn : log::level::debug,
                 "has no connection to a manager: {}", why);
}

void manager_session::reconnect(worker_step& step,
                                std::chrono::milliseconds delay) {
  link_ = link{link_.number + 1};
  runner_.set_active(false);
  step.add(worker_actions::disconnect{});
  runner_.on_disconnected(step);
  save_ends(step);
  step.add(worker_actions::schedule_search{delay});
}

void manager_session::renew(worker_step& step, std::chrono::nanoseconds sent) {
  runner_.check_lease(step); // A late answer must not hide an expiry.
  renewed_at_ = std::max(renewed_at_, sent);
  // End the lease early, so that exclusive attempts have stopped before the
  // manager assumes that they have.
  auto end = renewed_at_ + lease_ - lease_ / 5 - tick_interval();
  runner_.set_lease_end(step, end);
  step.add(worker_actions::set_lease_end{end});
}

void manager_session::record_shards(worker_step& step, uint32_t count) {
  if (count <= shards_)
    return;
  shards_ = count;
  step.add(worker_actions::announce_shards{count});
}

// -- the manager's messages ---------------------------------------------------

void manager_session::on_assignments(worker_step& step,
                                     const proto::Assignments& x) {
  // Assignments out of sequence were sent before this connection began. The
  // hello told the manager that those attempts never arrived.
  if (!is_connected() || x.number() != link_.last_assignments + 1) {
    step.write_log(
      log::level::warn,
      "rejects assignments {}: they belong to an earlier connection",
      x.number());
    for (auto& item : x.items())
      runner_.reject(step, to_attempt_key(item.ref()),
                     "the assignment arrived too late");
  } else {
    link_.last_assignments = x.number();
    auto was_active = link_.pulls.is(pull_schedule::mode::active);
    link_.pulls.activate(step.now);
    runner_.set_active(true);
    record_shards(step, x.shards());
    for (auto& item : x.items())
      runner_.assign(step, item);
    if (x.has_savings())
      runner_.reserve(step,
                      read_reservations(x.savings().items(), step.now_ms()));
    else if (was_active)
      subtract_from_offer(x);
  }
  link_.is_idle &= x.items().empty();
  if (is_connected() && !runner_.awaiting_lease().empty())
    send_report(step);
  step.add(worker_actions::schedule_flush{});
}

void manager_session::on_chunk_saved(worker_step& step, const attempt_key& key,
                                     const proto::CheckpointOutcome& outcome) {
  auto code = code_of(outcome.error());
  // The next leader gets all of the checkpoint again.
  if (code == ec::not_leader || code == ec::deadline_exceeded)
    on_failure(step,
               "a checkpoint was not stored: " + outcome.error().message());
  else
    runner_.on_chunk_saved(step, key, outcome);
}

// -- shutting down ------------------------------------------------------------

void manager_session::shut_down(worker_step& step) {
  if (shutdown_)
    return;
  shutdown_ = shutdown{step.now + options_.max_shutdown};
  step.write_log(log::level::info, "is stopping while {} attempts run",
                 runner_.attempts().size());
  runner_.shut_down(step);
  if (is_connected())
    send_pull(step);
  step.add(worker_actions::schedule_flush{});
  quit_if_done(step);
}

void manager_session::quit_if_done(worker_step& step) {
  if (!shutdown_)
    return;
  auto is_idle = runner_.is_idle(step);
  auto& idle_since = shutdown_->idle_since;
  if (is_idle && !idle_since)
    idle_since = step.now;
  auto is_reported = is_idle && runner_.table().finished() == 0;
  auto has_waited = idle_since && step.now - *idle_since >= final_ack_timeout;
  // The machine may be about to disappear, with the only copy of these logs.
  auto awaits_logs
    = step.unsent_logs > 0 && is_connected() && !step.is_restarting;
  if ((is_reported ? awaits_logs : !has_waited)
      && step.now < shutdown_->deadline)
    return;
  if (auto n = runner_.attempts().size(); !is_idle)
    step.write_log(log::level::warn,
                   "exits although {} attempts are still running", n);
  else if (n > 0)
    step.write_log(
      log::level::info,
      "leaves {} commands running for the restarted node to take over", n);
  if (auto n = runner_.table().finished() + options_.saved_ends.size(); n > 0)
    step.write_log(log::level::info,
                   "will report the outcome of {} attempts after its next "
                   "start: no manager has acknowledged them yet",
                   n);
  saved_count_ = 0;
  save_ends(step);
  if (!step.is_restarting)
    runner_.sync_folders(step);
  step.add(worker_actions::quit{});
}

void manager_session::save_ends(worker_step& step) {
  // Without a manager the number of ends only grows, so an unchanged count
  // means that there is nothing new to save.
  auto count = runner_.table().finished();
  if (count == 0 || count == std::exchange(saved_count_, count))
    return;
  auto ends = runner_.table().unacknowledged();
  ends.insert(ends.end(), options_.saved_ends.begin(),
              options_.saved_ends.end());
  step.add(worker_actions::save_ends{std::move(ends)});
}

} // namespace coppice
