// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_scan.hpp"
#include "runtime/files/file_patches.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/os/unique_fd.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Positions in a list of files.
using file_order = std::vector<size_t>;

/// Cuts files into chunks and patches, and adds their ids to a manifest.
/// Blocks.
class chunk_cutter {
public:
  struct batch {
    /// Omits what the stored versions of the files have.
    std::vector<proto::FileObject> objects;
    /// How much of the files it covers; 0 at the end.
    uint64_t file_bytes = 0;
  };

  /// @param order The files to cut.
  /// @param out Has an entry for each of *xs*, with its `chunk_bytes`.
  chunk_cutter(const std::vector<scanned_file>& xs, file_order order,
               manifest& out)
    : xs_(xs),
      order_(std::move(order)),
      out_(out) {}

  /// @returns `conflict` if a file has changed since it was scanned.
  result<batch> next();

private:
  const scanned_file& file() const {
    return xs_[order_[at_]];
  }

  proto::FileEntry& entry() const {
    return out_[order_[at_]];
  }

  /// Adds a chunk to the file's entry, and what must be stored of it to *out*.
  result<> cut(byte_range chunk, batch& out);

  /// Does that for a chunk of a `stored_prefix`, which must not have changed.
  result<> keep_head(byte_range chunk);

  /// Returns the blocks that differ from the file's stored version.
  result<block_set> compare(byte_range chunk);

  result<> open(const std::filesystem::path& path);

  /// Reads a range, and records its checksums.
  result<std::string> read(byte_range x);

  /// Checks that the file is as it was scanned, or has only been appended to.
  result<> check_unchanged(byte_range chunk) const;

  error changed_error() const;

  const std::vector<scanned_file>& xs_;
  file_order order_;
  manifest& out_;
  size_t at_ = 0;
  uint64_t offset_ = 0;
  unique_fd fd_;
};

} // namespace coppice
