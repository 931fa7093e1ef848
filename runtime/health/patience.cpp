// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/patience.hpp"

#include "runtime/health/node_rules.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>

namespace coppice {

namespace {

using std::chrono::milliseconds;

/// Minimum wait while the command could not restart anywhere else.
constexpr milliseconds idle_patience = std::chrono::minutes{5};

/// Maximum wait for a crashed node; its keeper would restart it sooner.
constexpr milliseconds crash_patience = std::chrono::minutes{2};

silent_node_status classify_silent_node(const observed_silence& x,
                                        const node_entry& row,
                                        milliseconds silent) {
  auto& hold = row.hold;
  auto is_drained
    = hold
      && (hold->since_ms >= x.wall_ms - silent.count()
          || drain_order(hold, x.cluster_ms) == proto::STOP_ATTEMPTS);
  if (is_drained || row.state == node_state::left
      || row.state == node_state::forgotten)
    return silent_node_status::written_off;
  return proves_end(row) || row.start.incarnation > x.incarnation
           ? silent_node_status::crashed
           : silent_node_status::away;
}

std::string in_seconds(milliseconds x) {
  return format_duration(std::chrono::ceil<std::chrono::seconds>(x));
}

} // namespace

silence effective_silence(const observed_silence& x, const node_entry* listed,
                          const patience_limits& limits) {
  if (x.ends_with_node || (!listed && x.has_list))
    return {x.unheard, silent_node_status::written_off};
  if (!listed)
    return {x.unheard};
  auto& row = *listed;
  constexpr milliseconds none{0};
  auto is_down = row.state == node_state::down;
  auto down_for
    = is_down ? std::max(milliseconds{x.wall_ms - row.changed_ms}, none) : none;
  auto whole = x.is_inherited ? std::max(x.unheard, down_for) : x.unheard;
  auto node = classify_silent_node(x, row, whole);
  if (node != silent_node_status::away)
    return {whole, node};
  return {
    whole
      - std::clamp(whole - down_for - limits.down_after, none, limits.brake),
    node};
}

milliseconds patience_for(milliseconds work_at_risk, silent_node_status node,
                          bool gains, const patience_limits& limits) {
  auto wait = work_at_risk / 10;
  if (node == silent_node_status::written_off)
    wait = {};
  else if (node == silent_node_status::crashed)
    wait = std::min(wait, crash_patience);
  else if (!gains)
    wait = std::max(wait, idle_patience);
  return std::max(limits.least, std::min(wait, limits.most));
}

std::string explain_patience(const std::string& node, milliseconds silent,
                             milliseconds with_room, milliseconds at_most) {
  auto text = "node " + node + " has been silent for " + in_seconds(silent)
              + "; unless it returns, the attempt is declared lost in "
              + in_seconds(at_most);
  if (with_room >= at_most)
    return text;
  if (with_room.count() <= 0)
    return text + ", or as soon as another worker has capacity for it";
  return text + ", or in " + in_seconds(with_room)
         + " if another worker has capacity for it";
}

} // namespace coppice
