// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/node_entry.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

namespace coppice {

/// Versioned list of the nodes of a cluster.
///
/// Pure; holds only durable rows. It finds the changes since a version without
/// looking at the rest, and includes a node that changed twice only once.
class node_table {
public:
  // -- constants --------------------------------------------------------------

  /// Maximum number of forgotten nodes that a difference can still include.
  static constexpr size_t max_tombstones = 1'000;

  // -- constructors, destructors, and assignment operators --------------------

  /// @param rows All rows, in any order, each with a different version.
  /// @param version Version of the last change; not below that of any row.
  /// @param forgotten Version of the last forgotten row. If unknown, *version*:
  ///                  then everybody is sent the whole list once.
  node_table(std::string cluster, const std::vector<node_entry>& rows,
             list_version version, list_version forgotten);

  // -- modifiers --------------------------------------------------------------

  /// Adds a row that was made durable.
  /// @returns False if its version is not above that of the list: it is known.
  bool put(const node_entry& row);

  // -- properties -------------------------------------------------------------

  /// Returns the changes after *version*, or the whole list if they are
  /// unknown.
  node_changes since(list_version version) const;

  /// Returns the row of *node*, or null. Valid until the next modifier.
  const node_entry* find(const std::string& node) const;

  const std::string& cluster() const {
    return cluster_;
  }

  list_version version() const {
    return version_;
  }

  /// Returns all rows, ordered by their last change.
  std::vector<node_entry> rows() const;

  /// Returns a list at the same version that has only some of the rows.
  node_table
  only(const std::function<bool(const node_entry&)>& is_wanted) const;

private:
  // -- member functions -------------------------------------------------------

  void erase(const std::string& node);

  void bury(list_version version);

  // -- member variables -------------------------------------------------------

  std::string cluster_;

  list_version version_;

  /// Version of the last forgotten node that differences do not include.
  list_version forgotten_;

  /// Rows by their version, including the nodes forgotten last.
  std::map<list_version, node_entry> rows_;

  std::unordered_map<std::string, std::map<list_version, node_entry>::iterator>
    nodes_;

  /// Versions of forgotten rows, in order. Some have registered since.
  std::deque<list_version> tombstones_;
};

} // namespace coppice
