// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/backup.pb.h"
#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/sha256.hpp"
#include "storage/backup/chunk_census.hpp"
#include "storage/backup/restore_source.hpp"
#include "storage/lmdb/file_check.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coppice {

/// Layout of the backups that this version writes, and the newest one that it
/// reads.
inline constexpr uint32_t backup_format = 1;

/// Returns whether *name* is valid for a group and its folder: 1 to 64 of
/// `a-z0-9-`, not beginning with a dash.
bool is_group_name(std::string_view name);

/// Writes a backup to FILE.part and renames it once it is complete and on disk.
/// Without `finish` nothing is left of it.
///
/// After an error, a writer can only be destroyed.
class backup_writer {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// @param file Path of the finished backup.
  /// @param replace Allows an existing file, which is replaced at the end.
  /// @returns `conflict` if a file exists and must not be replaced, or another
  ///          backup is being written there; `storage_failure` if that fails.
  static result<backup_writer> create(const std::filesystem::path& file,
                                      bool replace);

  backup_writer(backup_writer&&) noexcept = default;

  backup_writer& operator=(backup_writer&&) = delete;

  ~backup_writer();

  // -- modifiers --------------------------------------------------------------

  /// Writes the header. Must be called first.
  result<> begin(const proto::BackupHeader& x);

  /// Begins a group. Discards one that was begun but not ended.
  result<> begin_group(const proto::BackupGroup& x);

  /// Writes the next bytes of the group's tables.
  result<> append(std::string_view bytes);

  /// Ends a group.
  /// @returns `invalid_argument` unless it has the announced number of bytes.
  result<> end_group();

  /// Writes a chunk file, after the last group.
  /// @param x Its row.
  result<> add_chunk(const proto::FileObject& x, std::string_view data);

  /// Makes the backup durable and gives it its name.
  /// @returns `conflict` if a file of that name exists by now.
  result<> finish();

  // -- properties -------------------------------------------------------------

  /// Returns the current size of the file.
  uint64_t size() const noexcept {
    return size_;
  }

  /// Returns the groups that are complete. Valid until the writer moves or
  /// ends.
  closed_tables written_tables() const;

private:
  backup_writer(std::filesystem::path file, bool replace, unique_fd fd);

  result<> write(std::string_view bytes);

  result<> write_head(const proto::BackupSection& x);

  result<> write_sum();

  result<> give_name();

  std::filesystem::path part() const;

  // -- member variables -------------------------------------------------------

  std::filesystem::path file_;

  bool replace_;

  unique_fd fd_;

  sha256 sum_;

  uint64_t size_ = 0;

  proto::BackupEnd end_;

  /// The complete groups, and where their bytes begin.
  std::vector<std::pair<proto::BackupGroup, uint64_t>> groups_;

  /// The last group that was begun.
  proto::BackupGroup group_;

  /// Where the unfinished group begins; 0 if there is none.
  uint64_t group_at_ = 0;

  /// Number of bytes that the group still lacks.
  uint64_t missing_ = 0;
};

/// A complete backup that this version understands.
class backup_file : public restore_source {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// Reads all of *file* except the data of chunks, and changes nothing.
  /// @returns `system_failure` if it cannot be read; `corrupt_store` if it is
  ///          no backup, is damaged or incomplete, or a newer version wrote it.
  static result<backup_file> open(const std::filesystem::path& file);

  // -- properties -------------------------------------------------------------

  const proto::BackupHeader& header() const noexcept {
    return header_;
  }

  const std::vector<proto::BackupGroup>& groups() const noexcept {
    return groups_;
  }

  uint64_t size() const noexcept {
    return size_;
  }

  std::vector<std::string> group_names() const override;

  /// @returns `corrupt_store` if the backup has changed since `open`.
  result<> extract(size_t group,
                   const std::filesystem::path& to) const override;

  /// Checks the tables of a group. The sums of a backup show only what has
  /// happened to it since it was made.
  file_findings check(size_t group, const check_step& step = {}) const;

  /// Returns the data of a chunk file, given its row.
  /// @returns `not_found` if the backup lacks it, or it is damaged.
  result<std::string> read_chunk(const proto::FileObject& x) const;

private:
  friend class backup_reader;

  std::filesystem::path file_;

  unique_fd fd_;

  uint64_t size_ = 0;

  proto::BackupHeader header_;

  std::vector<proto::BackupGroup> groups_;

  /// Where the bytes of each group begin, and their checksum.
  std::vector<std::pair<uint64_t, std::string>> places_;

  /// Where the data of each chunk begins, by its id.
  std::map<std::string, uint64_t> chunks_;
};

} // namespace coppice
