// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "storage/lmdb/file_check.hpp"

#include <functional>
#include <string>
#include <vector>

// Finds out which chunk files belong to tables that are not open: those in a
// backup, or in the data folder of a stopped manager.

namespace coppice {

/// Read access to the tables of groups that are not open in a running manager.
struct closed_tables {
  std::vector<std::string> groups;

  /// Visits the rows of the group with the given index in *groups*.
  std::function<file_findings(size_t, const check_step&)> scan;
};

/// Returns the tables in the folder `groups` of a data folder.
closed_tables tables_in_folder(const std::filesystem::path& groups,
                               std::vector<std::string> names);

/// Returns the rows of all chunk files, in the order in which they were stored.
result<std::vector<proto::FileObject>>
list_chunk_files(const closed_tables& in);

/// Returns a sentence with the size of missing chunks, and the tasks that have
/// them among their inputs, checkpoints or outputs.
std::string describe_missing(const closed_tables& in,
                             const std::vector<proto::FileObject>& missing);

} // namespace coppice
