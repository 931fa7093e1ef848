// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The end of a replica's turn: writes to disk, sends messages, and reports to
// the caller.

#include "runtime/invariant.hpp"
#include "storage/consensus/replica.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Messages that wait for a failing disk; older ones count as lost.
constexpr ptrdiff_t max_withheld = 256;

} // namespace

result<turn> replica::finish_turn(time_point now, const outbox& send) {
  now_ = std::max(now_, now);
  if (auto done = submit_proposals(); !done)
    return done.as_failure();
  if (!is_failing_)
    send_early(send);
  auto writes = dirty();
  auto written = writes ? persist() : ok();
  is_failing_ = !written;
  if (is_failing_) {
    if (std::ssize(waiting_) > max_withheld)
      waiting_.erase(waiting_.begin(), waiting_.end() - max_withheld);
    return written.as_failure();
  }
  send_all(send);
  if (fault_) {
    auto x = std::move(*fault_);
    fault_.reset();
    return x;
  }
  tail_.shrink(has_tables_ ? std::min(delivered_, durable_index_)
                           : durable_index_,
               options_.tail_bytes);
  auto out = report();
  out.has_written = writes;
  return out;
}

/// Sends a leader's entries before its own disk has them: nobody counts this
/// member's copy until it is durable. The vote by which it leads must be on its
/// disk first, and so must a change of members. If the leader lost such a
/// change in a crash, and only a member that may no longer stand for election
/// had it, that member could not lead and would not vote for the other.
void replica::send_early(const outbox& send) {
  auto may_leave = [&](const peer_message& x) {
    auto* body = std::get_if<append_entries>(&x.body);
    return body && body->term == durable_state_.term
           && std::none_of(body->entries.begin(), body->entries.end(),
                           is_configuration);
  };
  auto rest
    = std::stable_partition(waiting_.begin(), waiting_.end(), may_leave);
  std::for_each(waiting_.begin(), rest,
                [&](peer_message& x) { send(std::move(x)); });
  waiting_.erase(waiting_.begin(), rest);
}

void replica::send_all(const outbox& send) {
  for (auto& x : waiting_)
    send(std::move(x));
  waiting_.clear();
}

bool replica::dirty() const {
  return engine_.state() != durable_state_ || truncate_from_ != 0 || trim_
         || tail_.last() != durable_index_;
}

result<> replica::persist() {
  auto state = engine_.state();
  auto last = tail_.last();
  COPPICE_ASSERT(base_.position.index + heads_.size() == last);
  COPPICE_ASSERT(state.term >= durable_state_.term);
  // One vote in each term.
  COPPICE_ASSERT(state.term > durable_state_.term
                 || durable_state_.voted_for == 0
                 || state.voted_for == durable_state_.voted_for);
  // The tables are never ahead of the log, and the log keeps what they lack.
  COPPICE_ASSERT(delivered_ <= durable_index_);
  COPPICE_ASSERT(!trim_ || trim_->position.index <= delivered_);
  log_write x;
  if (state != durable_state_)
    x.state = state;
  x.truncate_from = truncate_from_;
  if (last > durable_index_) {
    x.first = durable_index_ + 1;
    x.entries = tail_.range(x.first, last + 1);
  }
  x.trim = trim_;
  COPPICE_TRY(store_->write(x));
  durable_state_ = state;
  truncate_from_ = 0;
  trim_.reset();
  if (last == std::exchange(durable_index_, last))
    return ok();
  auto persisted = engine_.persisted(last, now_);
  if (!persisted)
    return persisted.as_failure();
  return carry_out(std::move(persisted.value()), {});
}

turn replica::report() {
  auto before = std::exchange(reported_, {});
  reported_.current_role = engine_.current_role();
  reported_.term = engine_.state().term;
  reported_.leader = leader();
  reported_.commit_index = commit_index();
  reported_.role_changed = reported_.current_role != before.current_role;
  reported_.term_changed = reported_.term != before.term;
  reported_.leader_changed = reported_.leader != before.leader;
  reported_.leadership_lost = take_lost_lead();
  auto result = reported_;
  result.missing_snapshot = std::exchange(missing_snapshot_, std::nullopt);
  return result;
}

} // namespace coppice
