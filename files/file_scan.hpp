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

class file_changes;

/// A file or folder, and its path in the tree; empty for the tree's top.
struct file_source {
  std::filesystem::path from;
  std::string name;
  /// Whether it was found by a wildcard or inside a folder, rather than named
  /// explicitly.
  bool is_match = false;
};

/// Returns the parent folder of *x*.
file_source source_above(const file_source& x);

/// File metadata that is compared to detect changes.
struct file_stamp {
  uint64_t device = 0;
  uint64_t inode = 0;
  int64_t size = 0;
  int64_t written_ns = 0;

  /// The ctime, which no program can set back; 0 if it is not compared.
  int64_t changed_ns = 0;

  /// Returns whether the file *x* still has this stamp.
  bool matches(const struct stat& x) const;

  bool operator==(const file_stamp&) const = default;
};

file_stamp stamp_of(const struct stat& x, bool with_ctime = false);

/// Gives an open file the mode and modification time of *x*; build tools rely
/// on that time.
/// @returns False, with `errno`, if that fails.
bool restore_attributes(int fd, const proto::FileEntry& x);

/// The prefix of a growing file that is already in the store.
struct stored_prefix {
  uint64_t bytes() const {
    return uint64_t{chunk_bytes} * chunks.size();
  }

  std::filesystem::path file;
  std::vector<std::string> chunks;
  uint32_t chunk_bytes = 0;

  /// Set during the upload if the file no longer starts with these chunks.
  bool is_rewritten = false;
};

struct scanned_file {
  /// Returns whether the file may grow, and *now* is a longer version of it.
  bool has_grown_to(const file_stamp& now) const {
    return may_grow && now.inode == stamp.inode && now.size > stamp.size;
  }

  /// Lists chunks only if the store already has them, so that the file need not
  /// be read.
  proto::FileEntry entry;
  std::filesystem::path from;
  file_stamp stamp;
  /// Whether the file may grow while it is read. It is stored with its scanned
  /// length.
  bool may_grow = false;

  /// If set, *from* is a copy with a hole in place of this prefix.
  std::shared_ptr<stored_prefix> head{};
  /// In a checkpoint: changes to this entry do not count as progress.
  bool is_optional = false;

  /// For a large file in a checkpoint. The upload completes it.
  std::shared_ptr<file_changes> changes{};
};

struct scan_rules {
  /// See `is_excluded`.
  std::vector<std::string> excludes{};
  /// If set, every file must belong to this user. The node can read more than
  /// the user may.
  std::optional<uid_t> owner{};
  /// If set, links that point below this folder are rewritten to work wherever
  /// the tree is placed.
  std::optional<file_source> top{};
  /// Whether links among the sources are followed.
  bool follows = true;

  /// Whether stamps have the ctime, which a new name or mode changes, too.
  bool with_ctime = false;
  /// Returns whether to skip an entry that was not named explicitly. The second
  /// argument is true for a folder.
  std::function<bool(const file_source&, bool)> ignores{};
};

struct file_scan {
  /// Sorted by path, without duplicates.
  std::vector<scanned_file> files;
  /// Warnings about skipped files, and about links that will not work
  /// elsewhere.
  std::vector<std::string> warnings;
  /// Paths of what the excludes have left out.
  std::vector<std::string> excluded;
};

/// Returns the source for a literal *path*, which need not exist. A path below
/// *base* keeps its relative name; any other keeps only its last component.
file_source source_at(const std::filesystem::path& base, std::string_view path);

/// Returns the files that *pattern* matches, literally or as a shell glob; may
/// be empty. They are named as by `source_at`.
std::vector<file_source> find_sources(const std::filesystem::path& base,
                                      std::string_view pattern,
                                      const scan_rules& rules);

/// Lists *xs* recursively. Follows no link that is not itself in *xs*.
result<file_scan> scan_files(const std::vector<file_source>& xs,
                             const scan_rules& rules);

/// Returns whether the error of a scan is about a file that does not exist.
bool is_vanished_file(const error& x);

} // namespace coppice
