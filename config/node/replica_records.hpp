// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <string>

// What a manager knows about its replicas without their own files. Each record
// is the name of an empty file, so it has no contents that could be damaged.

namespace coppice {

/// Name of the folder with the records, within a data folder.
inline constexpr const char* records_folder_name = "replicas";

struct replica_records {
  std::optional<uint64_t> member;
  /// The groups whose logs it has written.
  std::set<std::string> groups;
};

/// Returns the records in the data folder *dir*.
replica_records read_replica_records(const std::filesystem::path& dir);

/// Records that *member* has written the log of *group*. Durable on return.
result<> record_replica(const std::filesystem::path& dir, uint64_t member,
                        const std::string& group);

// -- regeneration -------------------------------------------------------------

/// Makes the next start give up the groups and the member number. Durable on
/// return.
result<> order_new_replicas(const std::filesystem::path& dir);

/// Carries out such an order, or completes it after a crash: moves both to a
/// folder `damaged-NUMBER`.
result<> set_replicas_aside(const std::filesystem::path& dir, uint64_t number);

/// Returns the groups that have been set aside; `nullopt` if nothing has.
std::optional<std::set<std::string>>
groups_set_aside(const std::filesystem::path& dir);

/// Deletes what has been set aside.
void discard_set_aside(const std::filesystem::path& dir);

/// Returns the size of the files of all groups.
uint64_t size_of_groups(const std::filesystem::path& dir);

} // namespace coppice
