// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// A new version of a large file keeps the chunks of the old version, and adds
// the blocks that differ as patches. See `FileEntry.Patch`.

namespace coppice {

inline constexpr uint32_t patch_block_bytes = 64 << 10;

/// A set of the blocks of one chunk, with a bit for each.
using block_set = uint64_t;

/// Stands for a whole chunk of any size.
inline constexpr block_set whole_chunk = UINT64_MAX;

/// The XXH3-128 of a block.
using block_sum = std::array<uint64_t, 2>;

/// Returns the checksum of each block of *data*.
std::vector<block_sum> sums_of_blocks(std::string_view data);

/// Returns `Patch.sum` for a chunk whose blocks have these checksums.
uint64_t sum_of_chunk(std::span<const block_sum> xs);

/// A range of a file, or of a chunk.
struct byte_range {
  uint64_t offset = 0;
  uint32_t size = 0;
};

/// Returns the range of the chunk at *offset* in a file of *size* bytes.
inline byte_range chunk_at(uint64_t offset, uint32_t chunk_bytes,
                           uint64_t size) {
  return {offset, static_cast<uint32_t>(
                    std::min<uint64_t>(chunk_bytes, size - offset))};
}

/// Returns where *blocks* are in a chunk of *size* bytes. Neighbours are
/// joined.
std::vector<byte_range> ranges_of(block_set blocks, uint32_t size);

/// Returns the bytes with which the data of a patch begins.
std::string patch_header(block_set blocks);

/// A chunk of a file with its patches. It points into the file's entry.
struct file_chunk {
  struct patch {
    const std::string* id;
    block_set blocks;
    uint64_t sum;
  };

  /// Returns the size of the data of one of its patches.
  uint32_t size_of(const patch& x) const;

  /// Writes the data of a patch over the chunk's *data*.
  /// @param x An element of *patches*. After the last, the result is verified.
  /// @returns False if any of the data is wrong.
  bool apply(const patch& x, std::string_view patch_data,
             std::string& data) const;

  /// Returns whether *data* is this chunk with all its patches.
  bool is_content(std::string_view data) const;

  byte_range range;
  const std::string* id;
  std::vector<patch> patches{};
};

std::vector<file_chunk> chunks_of(const proto::FileEntry& x);

/// Appends a patch for the last chunk of *x*.
void add_patch(const file_chunk::patch& what, proto::FileEntry& x);

} // namespace coppice
