// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <string>

// Records of which replicas a manager has, kept apart from the replicas' files.
// Each record is the name of an empty file, so it has no contents that could be
// damaged.

namespace coppice {

/// Name of the folder with the records, within a data folder.
inline constexpr const char* records_folder_name = "replicas";

/// What a manager has recorded on disk about its replicas.
struct replica_records {
  /// The manager's member number; absent if there are no records.
  std::optional<uint64_t> member;
  /// The replication groups whose logs this manager has written.
  std::set<std::string> groups;
};

/// Returns the records in the data folder *dir*.
replica_records read_replica_records(const std::filesystem::path& dir);

/// Records that *member* has written the log of *group*. Durable on return.
result<> record_replica(const std::filesystem::path& dir, uint64_t member,
                        const std::string& group);

// -- regeneration -------------------------------------------------------------

/// Creates a marker that makes the manager's next start discard its replicas
/// and its member number. Durable on return.
result<> order_new_replicas(const std::filesystem::path& dir);

/// If `order_new_replicas` was called, moves the replicas and the member number
/// to a folder `damaged-NUMBER`. Also completes that move after a crash.
result<> set_replicas_aside(const std::filesystem::path& dir, uint64_t number);

/// Returns the groups that have been set aside; `nullopt` if nothing has.
std::optional<std::set<std::string>>
groups_set_aside(const std::filesystem::path& dir);

/// Deletes the folders that `set_replicas_aside` has created.
void discard_set_aside(const std::filesystem::path& dir);

/// Returns the size of the files of all groups.
uint64_t size_of_groups(const std::filesystem::path& dir);

} // namespace coppice
