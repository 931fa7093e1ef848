// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/group/state_replicator.hpp"
#include "runtime/os/log.hpp"
#include "storage/backup/omitted_values.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// The first part is asked for again and again, until the copy is made.
constexpr size_t first_part_bytes = 2 << 10;

/// Number of later parts that are asked for at a time.
constexpr uint64_t parts_ahead = 8;

} // namespace

// -- tables for a member that is too far behind -------------------------------

void state_replicator_state::on_tables_wanted(const proto::PeerMessage& x) {
  auto to = peers.find(x.from());
  if (member->current_role() != role::leader || to == peers.end()
      || !member->has_tables())
    return;
  copy_used = self->clock().now();
  if (!copy)
    return make_copy(); // The member asks again.
  auto& wanted = x.tables_wanted();
  auto offset = wanted.copy() == copy->number() ? wanted.offset() : 0;
  auto part = copy->read(offset, offset == 0 ? first_part_bytes
                                             : options.max_part_bytes);
  if (!part) {
    log::error("{} cannot send its tables to another manager: {}",
               options.group, part.error().message);
    copy = nullptr;
    return;
  }
  proto::PeerMessage answer;
  answer.set_from(options.raft.id);
  answer.set_to(x.from());
  *answer.mutable_tables_part() = std::move(part.value());
  // Without a sender, it does not share a lane with the heartbeats.
  self->anon_send(to->second.replica, std::move(answer));
}

void state_replicator_state::make_copy() {
  if (self->clock().now() < copy_at || std::exchange(copying, true))
    return;
  log::info("{} copies its tables for a manager that is too far behind",
            options.group);
  // Whatever the copy will contain, the log must continue after it.
  keep_from = store->durable_index() + 1;
  start_copy();
}

void state_replicator_state::start_copy() {
  auto copy_tables
    = [](caf::event_based_actor* copier, const std::shared_ptr<tables>& db,
         const std::filesystem::path& dir, bool is_backup,
         const state_replicator_impl& whom) {
        auto made = is_backup ? tables_copy::make(*db, dir, omit_private_values)
                              : tables_copy::make(*db, dir);
        copied_tables result;
        if (made)
          result.copy = std::make_shared<tables_copy>(std::move(made.value()));
        else
          result.why = made.error();
        copier->send(whom, std::move(result));
      };
  auto whom = caf::actor_cast<state_replicator_impl>(self);
  auto is_backup = !copied_backups.empty();
  if (options.threads)
    self->spawn<caf::detached>(copy_tables, store, options.dir, is_backup,
                               whom);
  else
    self->spawn(copy_tables, store, options.dir, is_backup, whom);
}

void state_replicator_state::on_copied(const copied_tables& x) {
  copying = false;
  if (!copied_backups.empty()) {
    deliver_to_backups(x);
    copy_for_backups();
    return;
  }
  copy_for_backups();
  copy = x.copy;
  copy_used = self->clock().now();
  if (copy)
    return;
  copy_at = copy_used + options.refused_pause;
  keep_from = 0; // Without a copy, the log can be trimmed.
  log::error(
    "{} could not copy its tables for a manager that is too far behind: {}",
    options.group, x.why.message);
}

result<> state_replicator_state::trim_log() {
  auto to = store->durable_index();
  if (keep_from != 0)
    to = std::min(to, keep_from - 1);
  if (to < trimmed + options.trim_step || !member->has_tables())
    return ok();
  trimmed = to;
  stuck = true; // The timer ends the turn.
  return member->trim(to, self->clock().now());
}

// -- the leader's tables ------------------------------------------------------

void state_replicator_state::on_behind(const snapshot_offer& x) {
  // A new leader has a copy of its own, which is fetched from the start.
  if (std::exchange(intake_from, x.leader) != x.leader)
    ask_at = {};
  if (intake || self->clock().now() < intake_after)
    return;
  log::warn("{} is too far behind: its log ends with entry {}, and the "
            "leader's log begins later; it fetches the leader's tables instead",
            options.group, member->last_index());
  auto begun = tables_intake::begin(options.dir);
  if (!begun)
    return give_up_intake(begun.error());
  intake.emplace(std::move(begun.value()));
  intake_at = member->delivered_index();
  ask_for_tables();
}

void state_replicator_state::ask_for_tables() {
  asked_to = intake->wanted().offset();
  ask_for_parts(asked_to + 1);
}

void state_replicator_state::ask_for_parts(uint64_t end) {
  auto from = peers.find(intake_from);
  auto is_slow = asked_to > 0 && from != peers.end();
  ask_at = self->clock().now()
           + (is_slow ? options.later_part_patience : options.part_patience);
  for (; from != peers.end() && asked_to < end;
       asked_to += options.max_part_bytes) {
    proto::PeerMessage x;
    x.set_from(options.raft.id);
    x.set_to(intake_from);
    *x.mutable_tables_wanted() = intake->wanted();
    x.mutable_tables_wanted()->set_offset(asked_to);
    self->send(from->second.replica, std::move(x));
  }
}

void state_replicator_state::give_up_intake(const error& why) {
  log::error("{} cannot fetch the leader's tables, and tries again later: {}",
             options.group, why.message);
  intake.reset();
  intake_after = self->clock().now() + options.refused_pause;
}

void state_replicator_state::look_after_intake() {
  // Another leader's log reached this member after all, so the tables on their
  // way may be older than its own.
  if (intake && member->delivered_index() != intake_at)
    intake.reset();
}

void state_replicator_state::on_tables_part(const proto::PeerMessage& x) {
  look_after_intake();
  if (!intake || x.from() != intake_from)
    return;
  auto before = intake->wanted();
  auto complete = intake->take(x.tables_part());
  if (!complete)
    return give_up_intake(complete.error());
  if (!complete.value()) {
    // Only after progress: a repeated part must not lead to two requests.
    auto next = intake->wanted();
    if (next == before)
      return;
    if (next.copy() != before.copy() || asked_to < next.offset())
      asked_to = next.offset();
    return ask_for_parts(
      std::min(x.tables_part().total(),
               next.offset() + parts_ahead * options.max_part_bytes));
  }
  log::info(
    "{} has fetched the leader's tables ({} bytes) and restarts with them",
    options.group, x.tables_part().total());
  self->quit(superseded());
}

bool state_replicator_state::is_at_rest() const {
  return peers.empty() && member->alone() && member->ready_to_lead() && !failing
         && format == tables_format;
}

void state_replicator_state::look_after_tables() {
  auto now = self->clock().now();
  auto leads = member->current_role() == role::leader;
  if (!copying && keep_from != 0
      && (!leads || now > copy_used + options.copy_kept)) {
    copy = nullptr;
    keep_from = 0;
  }
  drop_backups();
  look_after_intake();
  if (intake && now >= ask_at)
    ask_for_tables();
}

} // namespace coppice
