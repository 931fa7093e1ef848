// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/files/file_patches.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace coppice {

/// Files from this size on are compared with their stored version.
inline constexpr uint64_t min_compared_file_bytes = 1 << 20;

/// Compares a large file with its stored version by the checksums of their
/// blocks, so that a save copies, hashes and sends only what differs.
class file_changes {
public:
  /// For a file of *size* bytes that has no stored version.
  explicit file_changes(uint64_t size);

  /// @param of_old Has the checksums of all of *old*.
  /// @param may_patch Otherwise a chunk that differs is stored whole.
  file_changes(uint64_t size, proto::FileEntry old, const file_changes& of_old,
               bool may_patch);

  // Not copyable: the old chunks point into the old entry.
  file_changes(const file_changes&) = delete;
  file_changes& operator=(const file_changes&) = delete;

  /// Returns the size of the chunks of the stored version; 0 without one.
  uint32_t old_chunk_bytes() const {
    return old_.chunk_bytes();
  }

  /// Returns whether the stored version has a chunk at exactly this place.
  bool has_old(byte_range chunk) const;

  /// Records the checksums of *data*, which begins at a block.
  void record(uint64_t offset, std::string_view data);

  /// Reads and records a range of the file. Blocks.
  /// @returns False if it cannot be read.
  bool scan(int fd, byte_range x);

  /// Returns the blocks of a chunk that must be stored: none, those of a patch,
  /// or `whole_chunk` if its patches would exceed half of it.
  /// @pre The chunk is recorded, if `has_old`.
  block_set blocks_to_store(byte_range chunk) const;

  /// Appends the stored version of a chunk to *out*, with those of its patches
  /// that still matter after one more for *blocks*.
  void keep_old(byte_range chunk, block_set blocks,
                proto::FileEntry& out) const;

  /// Returns `Patch.sum` for a chunk that is recorded.
  uint64_t sum_of(byte_range chunk) const;

  /// Frees the stored version, once this one has replaced it.
  void forget_old();

  /// The file was scanned, and its copy has only the blocks to store.
  bool is_sparse_copy = false;

private:
  /// Returns the patches of a stored chunk that have a block which neither
  /// later ones nor *blocks* replace.
  std::vector<file_chunk::patch> live_patches(byte_range chunk,
                                              block_set blocks) const;

  const file_chunk& old_chunk(byte_range x) const {
    return old_chunks_[x.offset / old_.chunk_bytes()];
  }

  std::vector<block_sum> sums_;

  proto::FileEntry old_;
  std::vector<file_chunk> old_chunks_;
  std::vector<block_sum> old_sums_;

  bool may_patch_ = false;
};

} // namespace coppice
