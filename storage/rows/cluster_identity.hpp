// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/tables/table_view.hpp"

#include <cstdint>

namespace coppice {

/// The key of `cluster_identity::id` in the table `meta`.
inline constexpr std::string_view cluster_id_key = "cluster_id";

/// What distinguishes clusters of the same name. A restore keeps it.
struct cluster_identity {
  /// Returns whether a node that remembers the id *other* belongs here.
  bool accepts(uint64_t other) const {
    return other == 0 || other == id || is_open;
  }

  /// A random number; 0 until the leader has drawn it.
  uint64_t id = 0;

  /// The cluster was restored from a backup without an id, so it cannot know
  /// the one that its nodes have learnt since.
  bool is_open = false;
};

cluster_identity get_cluster_identity(const table_view& view);

/// Does nothing if the cluster has an id.
void put_cluster_id(table_view& view, uint64_t id);

} // namespace coppice
