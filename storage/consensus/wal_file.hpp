// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"
#include "storage/consensus/log_entry.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <vector>

namespace coppice {

/// A write-ahead file of a fixed size, for the newest entries of a log. An
/// append costs one sync, where a commit of LMDB costs two (decision 8).
///
/// Only records with the current *salt* are valid. The salt is a random number
/// that the owner stores elsewhere, so storing a new salt empties the file.
class wal_file {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// Creates an empty file, or replaces the one that is there.
  /// @param has_header Whether the first block records where the synced records
  ///                   end, which distinguishes a damaged record from a torn
  ///                   write.
  static result<wal_file> create(const std::filesystem::path& file,
                                 bool has_header);

  /// Reads the records with *salt*, and drops the last one if it is torn.
  /// @returns `corrupt_store` if the file or any other record is damaged.
  static result<wal_file> open(const std::filesystem::path& file, uint64_t salt,
                               bool has_header);

  /// Returns the entries that `open` would find, or its error. Only reads.
  static result<std::vector<log_entry>> read(const std::filesystem::path& file,
                                             uint64_t salt, bool has_header);

  // -- modifiers --------------------------------------------------------------

  /// Forgets all entries, and accepts appends with *salt*.
  void restart(uint64_t salt);

  /// Refuses appends until the next `restart`, as a newly opened file does.
  void seal() {
    salt_.reset();
  }

  /// Makes *xs* durable, all or none.
  /// @returns False if they do not fit, or the disk refuses. The file is sealed
  ///          then: nothing may follow a record that could be torn.
  bool append(std::span<const log_entry> xs);

  // -- properties -------------------------------------------------------------

  /// Returns an error if the file was deleted or resized, or its header is
  /// damaged.
  std::optional<error> loss() const;

  std::span<const log_entry> entries() const {
    return entries_;
  }

private:
  wal_file(std::filesystem::path file, bool has_header);

  std::filesystem::path path_;

  unique_fd fd_;

  std::optional<uint64_t> salt_;

  /// Offsets of the first record and of the next one to write.
  size_t begin_;

  size_t end_ = 0;

  std::vector<log_entry> entries_;
};

} // namespace coppice
