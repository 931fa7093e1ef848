// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/consensus/lmdb_log_store.hpp"
#include "storage/tables/tables_transfer.hpp"

#include <cstddef>
#include <filesystem>
#include <memory>
#include <optional>

namespace coppice {

/// How to open the storage of a group.
struct storage_options {
  /// Initial size of the LMDB maps.
  size_t map_size_bytes = size_t{1} << 30;
  /// Whether to check all rows first, and not only the first of each table.
  bool checks_all = false;
};

/// Storage of one group on a manager: a log and the tables behind it.
struct group_storage {
  std::filesystem::path folder;
  /// See `replica_options`.
  bool had_log = false;
  /// Both are null if the log is damaged.
  std::shared_ptr<tables> store{};
  std::shared_ptr<lmdb_log_store> log{};
  /// Why the log or the tables could not be opened.
  std::optional<error> damage{};

  /// Returns whether it is known to have no entries.
  bool blank() const;
};

/// Checks and opens the storage in *folder*, which is created if necessary.
/// Damaged files stay as they are.
/// @returns `corrupt_store` if a newer version wrote it, `system_failure` or
///          `storage_failure` if it cannot be opened now.
result<group_storage> open_group(const std::filesystem::path& folder,
                                 bool had_log, const storage_options& options);

/// Opens only the tables, after they have been replaced or their replica has
/// stopped. Damaged ones get a stand-in.
/// @pre Nobody has the former tables open, or trims the log.
result<std::shared_ptr<tables>>
reopen_tables(const std::filesystem::path& folder,
              const storage_options& options);

} // namespace coppice
