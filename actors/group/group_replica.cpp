// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of GROUP that starts its replica, and replaces it with one that is
// read from the disk again.

#include "actors/failed_check.hpp"
#include "actors/files/chunk_upkeep.hpp"
#include "actors/group/group.hpp"
#include "runtime/os/log.hpp"
#include "runtime/text/duration.hpp"
#include "storage/rows/task_tables.hpp"

#include <caf/actor_cast.hpp>
#include <caf/sec.hpp>

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Interval between checks whether the former tables are still in use.
constexpr auto reopen_poll_interval = std::chrono::milliseconds{20};

/// Backoff before a replica restarts after a failed consistency check. It
/// doubles with each failure, and is reset once the replica has run for
/// `max_restart_delay`.
constexpr std::chrono::milliseconds first_restart_delay
  = std::chrono::seconds{1};
constexpr std::chrono::milliseconds max_restart_delay = std::chrono::minutes{1};

} // namespace

void group_state::start_replicator() {
  options.replicate.troubles->set_of(options.replicate.dir, {});
  options.replicate.disk->set_damage(options.replicate.group, {});
  replicator
    = options.threads
        ? self->spawn<caf::detached>(state_replicator, options.replicate,
                                     log_disk, store)
        : self->spawn(state_replicator, options.replicate, log_disk, store);
  lead.replicator = replicator;
  replicator_since_ms = wall_clock_ms();
  stops.started = self->clock().now();
  self->monitor(replicator);
  self->send(replicator, caf::actor_cast<lead_listener>(self));
  if (facts)
    self->send(replicator, *facts);
  if (auto& x = options.replicate; x.group == files_group && x.chunks)
    self->spawn(chunk_upkeep,
                chunk_upkeep_options{x.chunks, store, replicator.address(),
                                     x.front, x.troubles});
  tell_links();
  tell_directory();
}

void group_state::go_without_replica() {
  log_disk = nullptr;
  auto& group = options.replicate.group;
  tell_links();
  on_lead({newest.term, 0, false, false, group});
  if (contacts.observer)
    self->send(contacts.observer, group_roster{.group = group,
                                               .members = {},
                                               .managers = {},
                                               .shards = {},
                                               .is_complete = false});
}

void group_state::tell_links() {
  if (!contacts.links)
    return;
  self->send(contacts.links,
             own_replica{
               options.replicate.group, caf::actor_cast<peer_actor>(replicator),
               caf::actor_cast<decltype(own_replica::replicator)>(replicator),
               is_cluster() && store ? lineage() : std::nullopt,
               caf::actor_cast<decltype(own_replica::claims)>(self)});
}

std::optional<uint64_t> group_state::lineage() const {
  std::optional<uint64_t> result;
  if (!options.replicate.raft.voters.empty())
    result = 0; // Founds the cluster, or continues with one.
  auto read = store->read([&](const table_view& view, uint64_t applied) {
    if (applied != 0)
      result = lineage_of(view);
  });
  return read ? result : std::nullopt; // The replica reports any damage.
}

void group_state::replace_replica(const caf::error& why) {
  former_store = std::exchange(store, nullptr);
  replicator = nullptr;
  lead.replicator = nullptr;
  if (why == superseded()) {
    tell_directory(); // The DIRECTORY must release the tables.
    return on_reopen();
  }
  if (why == log_damaged())
    return go_without_replica();
  auto& group = options.replicate.group;
  on_lead({newest.term, 0, false, newest.alone, group});
  ++stops.count;
  stops.why = describe_end(self->system(), why);
  stops.rest
    = self->clock().now() - stops.started >= max_restart_delay
        ? first_restart_delay
        : std::clamp(2 * stops.rest, first_restart_delay, max_restart_delay);
  auto text = "its replica of " + group + " has stopped for "
              + format_duration(stops.rest) + ": " + stops.why;
  log::error("this manager: {}", text);
  options.replicate.troubles->set_of(options.replicate.dir, std::move(text));
  replicator_since_ms = wall_clock_ms();
  self->delayed_send(self, stops.rest, atom::reopen::value);
}

void group_state::on_reopen() {
  if (!former_store.expired()) {
    self->delayed_send(self, reopen_poll_interval, atom::reopen::value);
    return;
  }
  auto opened = options.reopen();
  if (!opened) {
    log::error("{} cannot open its tables: {}", options.replicate.group,
               opened.error().message);
    self->quit(caf::make_error(caf::sec::runtime_error));
    return;
  }
  store = std::move(opened.value());
  start_replicator();
}

} // namespace coppice
