// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Finds cycles of triggers that would start each other forever. In a cycle,
/// each trigger waits for the end of another trigger, of that trigger's flow,
/// or of a flow nested in it. Takes linear time.
class trigger_circles {
public:
  /// Adds the flows and triggers that a change defines, and leaves out those
  /// that it removes.
  explicit trigger_circles(const proto::DefinitionCommand& change);

  /// Returns whether the change can be part of a circle at all.
  bool is_possible() const {
    return may_form_circle_;
  }

  /// Adds a stored definition, unless the change replaces or removes it.
  void add(const proto::DefinitionRow& x);

  /// Returns the triggers of each circle that the change is part of.
  std::vector<std::set<std::string>> find() const;

  /// Returns a warning for each cycle that `find` returns.
  std::vector<std::string> warnings() const;

private:
  enum class kind : uint8_t { trigger, flow, end };

  using vertex = std::pair<kind, std::string>;

  void add(const proto::Flow& x);

  void add(const proto::Trigger& x);

  void link(const vertex& from, const vertex& to);

  std::map<vertex, size_t> numbers_;

  std::vector<std::pair<size_t, size_t>> edges_;

  std::set<vertex> changed_;

  bool may_form_circle_ = false;
};

} // namespace coppice
