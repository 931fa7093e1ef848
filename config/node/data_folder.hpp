// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace coppice {

/// Format of data folders that this version reads and writes. It is stored in
/// the file VERSION.
inline constexpr uint32_t data_format = 2;

/// Name of the file that is locked while a data folder is in use.
inline constexpr const char* lock_file_name = "keeper.lock";

/// Name of the folder within a data folder that has a folder for each group.
inline constexpr const char* groups_folder_name = "groups";

/// Name of the file with a manager's member number.
inline constexpr const char* member_file_name = "member";

/// Checks that *dir* is a data folder, or can become one. Changes nothing.
/// @returns `corrupt_store` if another version wrote it, or VERSION is
/// malformed
///          and no replica is recorded; `conflict` if it is not a folder, has
///          other files in it, was deleted while its node ran, or has an
///          unfinished restore; `system_failure` if it cannot be read.
result<> check_data_folder(const std::filesystem::path& dir);

/// Returns whether *dir* is a data folder already.
bool is_data_folder(const std::filesystem::path& dir);

/// Turns *dir* into a data folder if it is not one yet. Durable on return.
/// @returns The errors of `check_data_folder`, or `storage_failure`.
result<> create_data_folder(const std::filesystem::path& dir);

/// Returns the incarnation for a new start of the node on *dir*: higher than
/// all earlier ones, even after a restore of an old copy as long as the wall
/// clock does not go back. Durable once it returns.
/// @param dir The data folder.
/// @param now The wall clock.
/// @returns `storage_failure`.
result<uint64_t> next_incarnation(const std::filesystem::path& dir,
                                  std::chrono::system_clock::time_point now);

/// Returns whether the disk of *dir* has no room even for small files.
bool is_disk_full(const std::filesystem::path& dir);

/// Marks the place of a data folder that was deleted while its node ran, so
/// that no node starts from scratch there unless a user wants it.
void mark_deleted(const std::filesystem::path& dir);

/// Returns the number by which the groups know the manager on *dir*: *tag* (see
/// `manager_tag`), and a half that the first call draws and stores. A manager
/// that lost its folder becomes another member, so it cannot break earlier
/// promises (a vote, an entry). Durable once it returns. A damaged number is
/// restored from the records of its replicas.
/// @returns `corrupt_store` if it is malformed and there are none; `conflict`
/// if it
///          is that of another manager; `storage_failure`.
result<uint64_t> member_number(const std::filesystem::path& dir, uint32_t tag);

/// Drops the member number and the records of a manager whose groups are gone
/// along with one of the two: it starts as a new member.
void forget_lost_member(const std::filesystem::path& dir);

// -- restore ------------------------------------------------------------------

/// Checks that a backup can be restored to *dir*, without changing anything: it
/// is missing or empty, was deleted while its node ran, or has only what an
/// unfinished restore has left.
/// @returns `conflict` if it has something else; `system_failure` if it cannot
///          be read.
result<> check_restorable(const std::filesystem::path& dir);

/// Begins to turn *dir* into the data folder of a manager with groups from a
/// backup. No node starts on it before `finish_restore`.
/// @pre The caller holds the lock of the folder, and `check_restorable` accepts
///      it.
/// @returns The folder in which to create the groups, or `storage_failure`.
result<std::filesystem::path> begin_restore(const std::filesystem::path& dir);

/// Turns *dir* into a data folder. Durable once it returns.
/// @returns `storage_failure`.
result<> finish_restore(const std::filesystem::path& dir);

/// Removes everything that an unfinished restore has left.
void abandon_restore(const std::filesystem::path& dir);

} // namespace coppice
