// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/error.hpp"
#include "runtime/trigger/trigger_circles.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <string>

namespace coppice {

/// Collects flows and the flows that they run.
class flow_collector {
public:
  /// @pre *view* outlives this object.
  explicit flow_collector(const table_view& view) : view_(view) {
    // nop
  }

  /// Adds a flow and all flows that it runs, directly or indirectly.
  void add(const std::string& name);

  /// Adds the flows that the jobs of *x* run.
  void add_below(const proto::Flow& x);

  /// Uses *x* in place of the stored flow of that name.
  void replace(const proto::Flow& x) {
    flows_[x.name()] = x;
  }

  /// Returns null if there is no flow of this name, or it was not added.
  const proto::Flow* find(const std::string& name) const;

  const std::map<std::string, proto::Flow>& all() const {
    return flows_;
  }

private:
  const table_view& view_;

  std::map<std::string, proto::Flow> flows_;
};

/// Returns the names of the triggers that a command may change.
std::set<std::string> changed_triggers(const proto::DefinitionCommand& x);

/// Checks a change that a user asks for.
/// @returns `invalid_argument`, `not_found` or `conflict`, with a message that
///          begins with the name of what is wrong.
/// @param max_payload The option `task.max_payload`.
result<> check_change(const table_view& view, const proto::DefinitionCommand& x,
                      size_t max_payload = SIZE_MAX);

/// Returns the circles of triggers as they will be after a change.
trigger_circles circles_after(const table_view& view,
                              const proto::DefinitionCommand& x);

/// Returns the error for a missing flow or trigger, with a similar name.
error no_such_definition(const table_view& view, const std::string& name,
                         bool is_trigger);

} // namespace coppice
