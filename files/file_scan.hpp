// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "runtime/error.hpp"

#include <sys/stat.h>
#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Finds the files on a disk that belong in a tree. What cannot be found or read
// is an `invalid_argument`.

namespace coppice {

/// A file or folder, and its path in the tree; empty for the tree's top.
struct file_source {
  std::filesystem::path from;
  std::string name;
  /// Nobody has named it: a pattern matches it.
  bool is_match = false;
};

/// Returns the folder that has *x*.
file_source source_above(const file_source& x);

/// Tells whether a file has changed.
struct file_stamp {
  uint64_t device = 0;
  uint64_t inode = 0;
  int64_t size = 0;
  int64_t written_ns = 0;

  bool operator==(const file_stamp&) const = default;
};

file_stamp stamp_of(const struct stat& x);

/// Gives an open file the mode and time of *x*; build tools go by that time.
/// @returns False, with `errno`, if that fails.
bool restore_attributes(int fd, const proto::FileEntry& x);

/// The beginning of a growing file, as the store has it.
struct stored_head {
  uint64_t bytes() const {
    return uint64_t{chunk_bytes} * chunks.size();
  }

  std::filesystem::path file;
  std::vector<std::string> chunks;
  uint32_t chunk_bytes = 0;

  /// Set by the reader if the file no longer begins like that.
  bool is_rewritten = false;
};

struct scanned_file {
  /// Without chunks, unless the store has them and the file need not be read.
  proto::FileEntry entry;
  std::filesystem::path from;
  file_stamp stamp;
  /// If it only grows while it is read, it counts with its first length.
  bool may_grow = false;

  /// If set, *from* is a copy that has a hole in place of this.
  std::shared_ptr<stored_head> head{};
  /// It is stored after the others, so that it cannot take their space.
  bool is_optional = false;
};

struct scan_rules {
  /// See `is_excluded`.
  std::vector<std::string> excludes{};
  /// If set, everything must belong to this user: the node can read more.
  std::optional<uid_t> owner{};
  /// If set, links that lead to somewhere below this are made to do so wherever
  /// the tree is placed.
  std::optional<file_source> top{};
  /// Whether links among the sources are followed.
  bool follows = true;
  /// Whether what is in the folders among the sources is listed.
  bool enters_folders = true;
  /// Leaves more out of what nobody has named; gets whether that is a folder.
  std::function<bool(const file_source&, bool)> ignores{};
};

struct file_scan {
  /// Ordered by path, each once.
  std::vector<scanned_file> files;
  /// About what is left out, or will not work elsewhere.
  std::vector<std::string> warnings;
  /// Paths of what the excludes have left out.
  std::vector<std::string> excluded;
};

/// Returns what *pattern* names, literally or as in a shell; perhaps nothing.
/// A path below *base* keeps its name, others only their last part.
std::vector<file_source> find_sources(const std::filesystem::path& base,
                                      std::string_view pattern,
                                      const scan_rules& rules);

/// Lists *xs* with all below them. Follows no link that is not in *xs*.
result<file_scan> scan_files(const std::vector<file_source>& xs,
                             const scan_rules& rules);

} // namespace coppice
