// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/lmdb/lmdb_damage.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

// Checks an LMDB file without using LMDB, which trusts its pages and crashes on
// damaged ones (decision 9). The check never writes.

namespace coppice {

/// For each table that a check has not finished: the key at which to continue.
/// Empty before and after a full pass.
using check_position = std::map<std::string, std::string>;

/// Gets the table, key and value of a row.
using row_visitor
  = std::function<void(std::string_view, std::string_view, std::string_view)>;

/// A part of a pass over a file; by default all of it.
struct check_step {
  check_position from{};
  size_t bytes_per_table = std::numeric_limits<size_t>::max();

  /// Called with the intact rows, in the order of table names and keys.
  row_visitor visit{};
};

/// Bytes per table for a check that is short enough to run at startup, or while
/// a transaction is open.
inline constexpr size_t quick_check_bytes = size_t{4} << 20;

/// The bytes of a `data.mdb`.
struct lmdb_file {
  /// The file's name, for error messages.
  std::filesystem::path name;
  uint64_t size = 0;
  /// Returns the bytes from an offset on, fewer at the end.
  std::function<result<std::string>(uint64_t, size_t)> read;
  /// See `lmdb_options`.
  uint32_t checksums_from = 0;
};

/// Returns the file whose *size* bytes begin at *offset* of *fd*.
lmdb_file file_within(int fd, uint64_t offset, uint64_t size,
                      const std::filesystem::path& name,
                      uint32_t checksums_from);

/// The result of checking an LMDB file.
struct file_findings {
  /// Returns the worst damage, if there is any.
  std::optional<error> damage() const;

  std::filesystem::path file;
  /// Set if LMDB must not open the file: rows may be missing or misplaced.
  std::optional<error> broken{};
  std::vector<bad_row> bad_rows{};
  /// Number of rows that were checked.
  uint64_t rows = 0;
  /// 0 if nothing was ever stored.
  uint32_t format = 0;
  /// Whether all rows have checksums.
  bool has_checksums = false;
  /// The rows of the table `meta`.
  std::map<std::string, std::string, std::less<>> meta{};
  /// Where the next step of the check continues.
  check_position rest{};
};

/// Checks the pages of *x*, the order and number of its rows, and their
/// checksums. No page may be used twice, or be used and free.
file_findings check_file(const lmdb_file& x, const check_step& step = {});

/// Checks the file in the folder *dir*. One that is missing or empty has the
/// format 0.
/// @returns `storage_failure` if it cannot be opened.
result<file_findings> check_folder(const std::filesystem::path& dir,
                                   uint32_t checksums_from,
                                   const check_step& step = {});

} // namespace coppice
