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
  // than start without the newest format.
  auto awaits_absent = is_cluster() && !(is_new() && is_overdue());
  for (auto& x : members.value()) {
    if (auto to = peers.find(x.id); to != peers.end())
      out = std::min(out, to->second.format);
    else if (x.id != options.raft.id && awaits_absent)
      return 0;
  }
  return out;
}

bool state_replicator_state::is_new() const {
  return is_cluster() && format < oldest_served_format && shard_count() == 0;
}

bool state_replicator_state::is_overdue() const {
  return self->clock().now() >= started_at + first_format_patience;
}

bool state_replicator_state::awaits_founders() const {
  return is_new() && !is_overdue() && common_format() == 0;
}

void state_replicator_state::review_format() {
  auto known = common_format();
  auto now = self->clock().now();
  if (known <= format)
    upgradable.reset();
  else if (!upgradable)
    upgradable = now;
  // A new cluster has no release to go back to, and the other groups follow the
  // cluster group.
  auto waits = upgradable && is_cluster() && shard_count() > 0;
  auto is_early = waits && now - *upgradable < options.upgrade_after;
  // Every manager that may connect knows the oldest served format.
  auto next = std::max(is_early ? 0 : known, oldest_served_format);
  if (next <= format)
    return;
  if (waits && next > oldest_served_format)
    log::info("all managers know format {}: the cluster uses it from now on, "
              "and refuses managers whose version of Coppice does not know it",
              next);
  else if (is_cluster() && !is_new())
    log::info("the data of the cluster is raised from format {} to {}", format,
              next);
  // After a refusal, the next review tries again.
  stuck = member->propose_format(next).has_value() || stuck;
}

} // namespace coppice
