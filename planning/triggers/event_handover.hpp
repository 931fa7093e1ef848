// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <set>
#include <string>

namespace coppice {

/// Orders a change of triggers and their events. An event belongs to the
/// triggers as they were when it was accepted. So the change waits until each
/// earlier event has started its runs or is in a backlog, and new events wait
/// for the change.
class event_handover {
public:
  event_handover(const table_view& view, const proto::DefinitionCommand& x);

  /// Returns whether the change concerns no events.
  bool empty() const {
    return events_.empty();
  }

  /// Returns whether an event of this name must wait for the change.
  bool delays(const std::string& event) const {
    return events_.contains(event);
  }

  /// Returns whether no event of the change has a number above *handled*.
  bool is_handled(const table_view& view, uint64_t handled) const;

  /// The same for the events of triggers that nodes start.
  bool has_reached_nodes(const table_view& view, uint64_t seen) const;

  /// Makes the tables refuse *x* if one of its events arrives after *handled*.
  void guard(proto::DefinitionCommand& x, uint64_t handled) const;

private:
  /// The events that the triggers wait for, before or after the change.
  std::set<std::string> events_;

  /// Those for which nodes start a trigger before the change.
  std::set<std::string> of_nodes_;
};

} // namespace coppice
