// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/peer.pb.h"
#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"
#include "storage/tables/tables.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>

namespace coppice {

/// A copy of tables as they were at one moment, for others to fetch in parts.
/// Its file has no name and disappears with this object, or with the process.
class tables_copy {
public:
  /// Copies the on-disk state of *db*. Takes as long as the disk needs; others
  /// can use the tables meanwhile.
  /// @param dir A folder on a disk with enough room for the tables.
  /// @param rewrite If set, see `tables::copy_rows`.
  /// @returns `storage_failure` if the disk fails.
  static result<tables_copy> make(tables& db, const std::filesystem::path& dir,
                                  const tables::rewrite_fun& rewrite = {});

  /// Returns at most *max_bytes* from *offset* on; no data after the end.
  /// @returns `storage_failure` if the disk fails.
  result<proto::TablesPart> read(uint64_t offset, size_t max_bytes) const;

  /// Returns the number that identifies this copy; not 0.
  uint64_t number() const noexcept {
    return number_;
  }

  /// Returns how many tasks there were when the copy began.
  uint64_t tasks() const noexcept {
    return tasks_;
  }

private:
  tables_copy(unique_fd fd, uint64_t number, uint64_t size, uint64_t tasks)
    : fd_(std::move(fd)),
      number_(number),
      size_(size),
      tasks_(tasks) {}

  unique_fd fd_;
  uint64_t number_;
  uint64_t size_;
  uint64_t tasks_;
};

/// Receives tables in parts, next to those in use. An unfinished transfer is
/// worthless after a restart.
class tables_intake {
public:
  /// Starts from scratch.
  /// @param folder Folder of the group, which contains the tables.
  /// @returns `storage_failure` if the disk fails.
  static result<tables_intake> begin(const std::filesystem::path& folder);

  /// Takes the next part. Ignores all others, except for the first part of
  /// another copy, which starts that one.
  /// @returns Whether it was the last one: the tables are then on disk, for
  ///          `open_tables`. `storage_failure` if the disk fails.
  result<bool> take(const proto::TablesPart& x);

  /// Returns the part to ask for next.
  proto::TablesWanted wanted() const;

private:
  tables_intake(std::filesystem::path folder, unique_fd fd)
    : folder_(std::move(folder)),
      fd_(std::move(fd)) {}

  result<> finish();

  std::filesystem::path folder_;
  unique_fd fd_;
  uint64_t copy_ = 0;
  uint64_t offset_ = 0;
};

/// Draws a random number that identifies something; not 0.
uint64_t draw_number();

/// Name of the folder with a group's tables, within the folder of the group.
inline constexpr const char* tables_folder_name = "tables";

/// Returns the folder with the tables that `open_tables` would open.
std::filesystem::path current_tables(const std::filesystem::path& folder);

/// Opens the tables of a group. If a `tables_intake` has received others, they
/// replace the old ones first.
/// @param folder Folder of the group.
/// @returns The result of `tables::open`.
result<std::unique_ptr<tables>> open_tables(const std::filesystem::path& folder,
                                            const tables_options& options);

} // namespace coppice
