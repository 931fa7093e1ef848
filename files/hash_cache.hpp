// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_scan.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <utility>

namespace coppice {

/// Returns whether every change of *file* gives it a new ctime from this
/// machine's clock. Network and memory file systems do not promise that.
bool has_reliable_times(const std::filesystem::path& file);

/// Remembers the chunks of local files by inode, size, mtime and ctime, so that
/// unchanged files need not be read. It has no errors: what it cannot read or
/// write is unknown. Processes may share its folder.
class hash_cache {
public:
  struct options {
    /// Empty: nothing is remembered.
    std::filesystem::path folder;
    /// Unix time, from before the first call.
    int64_t now_ms = 0;
    std::function<bool(const std::filesystem::path&)> is_reliable
      = has_reliable_times;
  };

  explicit hash_cache(options how) : how_(std::move(how)) {
    // nop
  }

  /// Returns an entry with the chunks of *x*, which the store may have lost;
  /// null if they are unknown. Call it before the file is read.
  /// @param x Is known only if it was scanned `with_ctime`.
  const proto::FileEntry* find(const scanned_file& x);

  /// Remembers the chunks in *read*, unless `find` has seen that the file could
  /// still change without getting another ctime.
  void add(const scanned_file& x, const proto::FileEntry& read);

  /// Returns whether *x* was found, and not read after all.
  bool has_spared(const scanned_file& x) const;

  void save();

private:
  /// The entries of a range of inodes, which share a file in the folder.
  struct shard {
    /// The path of an entry is "INODE CTIME".
    std::map<uint64_t, proto::FileEntry> by_inode;
    bool is_new = true;
    bool is_changed = false;
  };

  shard& shard_of(const file_stamp& x);

  void remove_unused_files() const;

  options how_;

  /// By file name.
  std::map<std::string, shard> shards_;

  std::map<uint64_t, bool> reliable_devices_;

  /// The files that may be added, by device and inode.
  std::map<std::pair<uint64_t, uint64_t>, file_stamp> settled_;
};

} // namespace coppice
