// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/health/node_entry.hpp"
#include "storage/lmdb/lmdb_env.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// A node's copy of the list of nodes, as last saved.
struct saved_view {
  std::string cluster;
  /// Ordered by name. Some rows may be newer than *version*.
  std::vector<node_entry> rows;
  /// Version up to which the rows are complete; zeros if never saved.
  list_version version;
  /// When it was last known to be complete, Unix time in ms; 0 if never.
  int64_t confirmed_ms = 0;
};

/// On-disk copy of the list of nodes, kept by each node: all it knows of the
/// others while no manager answers. Losing it does no harm, since managers send
/// the list again.
class cluster_view {
public:
  struct opened_view {
    std::unique_ptr<cluster_view> view;
    saved_view saved;
    /// Why the previous view could not be read; it has been deleted.
    std::optional<error> damage;
  };

  /// Opens the view in the folder *dir*, creating it if needed.
  static result<std::unique_ptr<cluster_view>>
  open(const std::filesystem::path& dir);

  /// Returns everything that was saved.
  result<saved_view> load() const;

  /// Writes the rows of *x*, erases those that are forgotten, and replaces the
  /// rest of what was saved. Durable on return.
  result<> save(const saved_view& x);

  /// Removes all rows.
  result<> clear();

  /// Opens the view in the folder *dir* and loads it. Replaces a view that
  /// cannot be read with an empty one.
  static result<opened_view> open_or_renew(const std::filesystem::path& dir);

private:
  cluster_view(lmdb_env env, MDB_dbi nodes);

  lmdb_env env_;

  MDB_dbi nodes_;
};

} // namespace coppice
