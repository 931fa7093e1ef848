// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/backup/restore_source.hpp"
#include "storage/state_machine/restore.hpp"
#include "storage/tables/tables.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>

namespace coppice {

/// Options for a group that starts over.
struct restore_options {
  /// Its only member; not 0.
  uint64_t member = 0;
  state_machine::restore_terms terms;
  tables_options tables;
};

/// Creates the folder of a group, with its tables from *from* and no log, for a
/// cluster that starts over with one member. Durable on return, except for the
/// name of the folder.
/// @param group Position of the group in `from.group_names()`.
/// @param folder Folder to create; must not exist.
/// @returns `storage_failure` if the disk fails, `corrupt_store` if the tables
///          cannot be read; whatever was created is then useless.
result<state_machine::restore_counts>
restore_group(const restore_source& from, size_t group,
              const std::filesystem::path& folder,
              const restore_options& options);

} // namespace coppice
