// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the STATE_REPLICATOR that raises the format of the tables.

#include "actors/group/state_replicator.hpp"
#include "runtime/os/log.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// How long a new cluster waits to learn the format of an absent founder.
constexpr auto first_format_patience = std::chrono::seconds{10};

} // namespace

uint32_t state_replicator_state::common_format() const {
  auto members = member->members();
  if (!members)
    return 0;
  auto out = std::min(tables_format,
                      is_cluster() ? options.newest_format() : options.format);
  // Only the cluster group waits for absent members: a manager that does not
  // know its format cannot connect again. A new cluster takes that risk rather
  // than start in the initial format.
  auto awaits_absent
    = is_cluster() && !(is_new() && is_overdue() && shard_count() == 0);
  for (auto& x : members.value()) {
    if (auto to = peers.find(x.id); to != peers.end())
      out = std::min(out, to->second.format);
    else if (x.id != options.raft.id && awaits_absent)
      return 0;
  }
  return out;
}

bool state_replicator_state::is_new() const {
  return is_founder && format == first_tables_format;
}

bool state_replicator_state::is_overdue() const {
  return self->clock().now() >= started_at + first_format_patience;
}

bool state_replicator_state::awaits_first_format() const {
  if (!is_new())
    return false;
  auto known = common_format();
  return known == 0 ? !is_overdue() : known > format;
}

void state_replicator_state::review_format() {
  auto known = common_format();
  if (known <= format)
    return upgradable.reset();
  auto now = self->clock().now();
  if (!upgradable)
    upgradable = now;
  // A new cluster has no older version to go back to, and shards follow. Its
  // last founder may connect after the shards were made.
  auto waits = is_cluster() && shard_count() > 0 && !is_new();
  if (waits && now - *upgradable < options.upgrade_after)
    return;
  if (waits)
    log::info("all managers know format {}: the cluster uses it from now on, "
              "and refuses managers whose version of Coppice does not know it",
              known);
  static_cast<void>(member->propose_format(known)); // The next review retries.
}

} // namespace coppice
