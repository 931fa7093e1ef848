// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the STATE_REPLICATOR that deals with a full, failing or damaged
// disk.

#include "actors/files/chunk_mender.hpp"
#include "actors/group/state_replicator.hpp"
#include "runtime/os/log.hpp"
#include "runtime/text/utf8.hpp"
#include "storage/check/group_check.hpp"
#include "storage/consensus/membership.hpp"

#include <caf/actor_system.hpp>

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr auto disk_check_interval = std::chrono::seconds{1};

constexpr auto max_repair_backoff = std::chrono::seconds{60};

/// A failed leadership transfer blocks all writes, so a leader that can still
/// serve waits this long before it tries again.
constexpr auto lead_transfer_backoff = std::chrono::seconds{5};

/// Maximum number of log entries by which the target of a leadership transfer
/// may be behind.
constexpr uint64_t max_successor_lag = 256;

} // namespace

void report_damage(const state_replicator_options& x, const error& why) {
  auto text = "its replica of " + x.group
              + " cannot be used: " + to_valid_utf8(why.message);
  if (x.managers.size() <= 1)
    text += "; restore a backup with 'coppice restore'";
  log::error("this manager: {}", text);
  x.troubles->set_of(x.dir, text);
  x.disk->set_damage(x.group, std::move(text));
  x.disk->set_lagging(x.group, {});
}

// -- write failures -----------------------------------------------------------

void state_replicator_state::struggle(const char* what, const error& why) {
  stuck = true;
  if (!std::exchange(failing, true)) {
    log::error("{} cannot write its {}; it keeps trying, and answers no "
               "requests until it succeeds: {}",
               options.group, what, to_string(why));
    options.disk->set_failure(options.group, to_valid_utf8(why.message),
                              self->clock().now());
  }
  if (member->take_lost_lead())
    abandon_requests();
  tell_listener();
}

void state_replicator_state::watch_disk() {
  auto now = self->clock().now();
  if (now < care.look_at)
    return;
  care.look_at = now + disk_check_interval;
  if (!options.raft.had_log && log_disk->last_index() > 0)
    options.raft.had_log = options.record_log().has_value();
  auto flushed = store->last_error();
  options.disk->set_failure(options.group + "/tables",
                            flushed && flushed->code == ec::storage_failure
                              ? to_valid_utf8(flushed->message)
                              : "",
                            now);
  watch_voters();
  watch_chunks();
  std::error_code err;
  auto space = std::filesystem::space(options.dir, err);
  disk_gone = disk_gone || err == std::errc::no_such_file_or_directory;
  watch_files();
  if (err)
    return; // The next write reports the error.
  auto full = space.available < options.reserve_bytes;
  if (full != disk_full)
    log::warn("{} {}", options.group,
              full ? "accepts no new work: less than storage.reserve is free "
                     "on its disk; free some space"
                   : "accepts new work again: its disk has enough free space");
  disk_full = full;
  options.disk->set_short_of_space(full);
}

// -- damage -------------------------------------------------------------------

void state_replicator_state::watch_files() {
  auto of_log = log_disk->loss();
  auto why = of_log ? of_log : store->environment().deletion();
  if (!why)
    return;
  if (!member->alone())
    return of_log ? lose_log(*why) : lose_tables(*why);
  // The deleted files, which are still open, are the only copy. So the replica
  // keeps running, to allow a backup.
  if (std::exchange(disk_gone, true))
    return;
  auto text = to_valid_utf8(why->message)
              + " while it ran: it accepts no new data; save what it has with "
                "'coppice backup', and restore that";
  log::error("this manager: {}", text);
  options.troubles->set_of(options.dir, std::move(text));
}

void state_replicator_state::watch_chunks() {
  if (options.group != files_group)
    return;
  auto ids = member->has_tables() ? store->damaged_chunks()
                                  : std::vector<std::string>{};
  auto text = "damaged chunks of files in '" + options.dir.string()
              + "': " + std::to_string(ids.size())
              + (member->alone() ? "; store their files again"
                                 : "; it fetches them from another manager");
  options.disk->set_damaged_chunks(!ids.empty());
  options.troubles->set_of(options.dir / "chunks", ids.empty() ? "" : text);
  auto now = self->clock().now();
  if (ids.empty())
    care.repair_backoff = {};
  if (ids.empty() || now < care.repair_at || !options.front)
    return;
  if (care.repair_backoff.count() == 0)
    log::error("this manager: {}", text);
  care.repair_backoff = std::clamp(2 * care.repair_backoff, disk_check_interval,
                                   max_repair_backoff);
  care.repair_at = now + care.repair_backoff;
  self->system().spawn(chunk_mender, options.front, std::move(ids));
}

bool state_replicator_state::shun_damage() {
  auto of_log = log_disk->damage();
  auto why = of_log ? of_log : store->damage();
  if (of_log)
    lose_log(*of_log);
  else if (why)
    lose_tables(*why);
  return why.has_value();
}

void state_replicator_state::lose_tables(const error& why) {
  if (!member->has_tables())
    return;
  report_damage(options, why);
  member->lose_tables();
  backlog.clear();
  abandon_requests();
  roster_changed = true;
  tell_listener();
}

void state_replicator_state::lose_log(const error& why) {
  if (std::exchange(care.has_lost_log, true))
    return;
  report_damage(options, why);
  abandon_requests();
  self->quit(log_damaged());
}

void state_replicator_state::lose_entries(const error& proof) {
  error why{ec::corrupt_store,
            "'" + options.dir.string() + "' has lost data: " + proof.message};
  if (auto marked = mark_log_as_lost(options.dir, why); !marked)
    why.message += "; do not restart this manager: " + marked.error().message;
  lose_log(why);
}

// -- other managers -----------------------------------------------------------

void state_replicator_state::yield_lead() {
  auto now = self->clock().now();
  auto serves = member->has_tables();
  if (member->current_role() != role::leader || peers.empty()
      || now < care.next_transfer_at || (serves && options.disk->is_fit(now)))
    return;
  auto members = member->members();
  if (!members)
    return;
  // The best successor: whether its disk is healthy, its match index, and its
  // member id.
  std::optional<std::tuple<bool, uint64_t, uint64_t>> best;
  for (auto& x : members.value())
    if (auto to = peers.find(x.id); x.votes && to != peers.end())
      best = std::max(
        best, std::optional{std::tuple{to->second.is_fit,
                                       member->match_index(x.id), x.id}});
  if (!best)
    return;
  auto [is_fit, match, successor] = *best;
  // Keep the leadership unless the successor has a healthy disk and is nearly
  // up to date.
  if (serves && (!is_fit || match + max_successor_lag < member->last_index()))
    return;
  care.next_transfer_at
    = now
      + (serves ? lead_transfer_backoff : 2 * options.raft.election_timeout);
  if (!member->transfer(successor, now))
    return;
  stuck = true;
  if (is_fit)
    log::info("{} transfers its leadership to another manager: this manager's "
              "disk is full, slow or failing",
              options.group);
}

void state_replicator_state::watch_voters() {
  std::map<uint64_t, uint64_t> matches;
  if (auto members = member->members();
      members && member->current_role() == role::leader)
    for (auto& x : members.value())
      if (x.votes && peers.contains(x.id))
        matches[x.id] = member->match_index(x.id);
  std::vector<std::string> names;
  for (auto id :
       care.lags.look(matches, member->last_index(), self->clock().now()))
    for (auto& row : roster())
      if (manager_tag(row.name()) == tag_of(id))
        names.push_back(row.name());
  options.disk->set_lagging(options.group, std::move(names));
}

} // namespace coppice
