// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/consensus/lmdb_log_store.hpp"
#include "storage/lmdb/file_check.hpp"

#include <filesystem>
#include <optional>

namespace coppice {

/// Name of the folder with a group's log, within the folder of the group.
inline constexpr const char* log_folder_name = "log";

/// The result of checking the files of a group that is not open.
struct group_findings {
  /// Returns any damage, that of the log first.
  std::optional<error> damage() const {
    return log.damage ? log.damage : tables.damage();
  }

  log_findings log;
  /// Also marked as broken if there is a gap between the tables and the log.
  file_findings tables;
};

/// Makes every later check report *why*: the log in *folder* is missing
/// entries, although its files look intact. Durable on return.
result<> mark_log_as_lost(const std::filesystem::path& folder,
                          const error& why);

/// Checks the group in *folder*, and changes nothing.
/// @param had_log Whether its log is known to have existed.
/// @param step How much of the tables to check.
/// @returns `corrupt_store` if a newer version wrote it, `storage_failure` if a
///          file cannot be opened.
result<group_findings> check_group(const std::filesystem::path& folder,
                                   bool had_log, const check_step& step = {});

} // namespace coppice
