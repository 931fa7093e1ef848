// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/file_changes.hpp"

#include <unistd.h>

#include <algorithm>
#include <bit>
#include <memory>
#include <ranges>
#include <utility>

namespace coppice {

namespace {

size_t count_blocks(uint64_t bytes) {
  return (bytes + patch_block_bytes - 1) / patch_block_bytes;
}

std::span<const block_sum> sums_in(const std::vector<block_sum>& all,
                                   byte_range x) {
  return std::span{all}.subspan(x.offset / patch_block_bytes,
                                count_blocks(x.size));
}

} // namespace

file_changes::file_changes(uint64_t size) : sums_(count_blocks(size)) {}

file_changes::file_changes(uint64_t size, proto::FileEntry old,
                           const file_changes& of_old, bool may_patch)
  : file_changes(size) {
  // The only chunk of a file has the size of the file.
  auto has_same_chunks = old.size() > old.chunk_bytes()
                           ? old.chunk_bytes() % patch_block_bytes == 0
                           : old.size() == size;
  if (!has_same_chunks || of_old.sums_.size() != count_blocks(old.size()))
    return;
  old_ = std::move(old);
  old_chunks_ = chunks_of(old_);
  old_sums_ = of_old.sums_;
  may_patch_ = may_patch;
}

bool file_changes::has_old(byte_range chunk) const {
  return chunk.offset < old_.size() && !old_chunks_.empty()
         && old_chunk(chunk).range.offset == chunk.offset
         && old_chunk(chunk).range.size == chunk.size;
}

void file_changes::record(uint64_t offset, std::string_view data) {
  std::ranges::copy(
    sums_of_blocks(data),
    std::span{sums_}.subspan(offset / patch_block_bytes).begin());
}

bool file_changes::scan(int fd, byte_range x) {
  // Small enough to stay in the processor's cache.
  constexpr uint32_t buffer_bytes = 4 * patch_block_bytes;
  auto buffer = std::make_unique_for_overwrite<char[]>(buffer_bytes);
  for (uint32_t at = 0; at < x.size; at += buffer_bytes) {
    auto n = std::min(buffer_bytes, x.size - at);
    if (std::cmp_not_equal(
          ::pread(fd, buffer.get(), n, static_cast<off_t>(x.offset + at)), n))
      return false;
    record(x.offset + at, {buffer.get(), n});
  }
  return true;
}

block_set file_changes::blocks_to_store(byte_range chunk) const {
  if (!has_old(chunk))
    return whole_chunk;
  auto now = sums_in(sums_, chunk);
  auto before = sums_in(old_sums_, chunk);
  block_set out = 0;
  for (size_t i = 0; i < now.size(); ++i)
    out |= block_set{now[i] != before[i]} << i;
  if (out == 0)
    return out;
  auto patched = std::popcount(out);
  for (auto& x : live_patches(chunk, out))
    patched += std::popcount(x.blocks);
  return may_patch_ && std::cmp_less_equal(2 * patched, now.size())
           ? out
           : whole_chunk;
}

void file_changes::keep_old(byte_range chunk, block_set blocks,
                            proto::FileEntry& out) const {
  out.add_chunks(*old_chunk(chunk).id);
  for (auto& x : live_patches(chunk, blocks))
    add_patch(x, out);
}

uint64_t file_changes::sum_of(byte_range chunk) const {
  return sum_of_chunk(sums_in(sums_, chunk));
}

void file_changes::forget_old() {
  old_chunks_ = std::vector<file_chunk>{};
  old_sums_ = std::vector<block_sum>{};
  old_ = proto::FileEntry{};
}

std::vector<file_chunk::patch>
file_changes::live_patches(byte_range chunk, block_set blocks) const {
  std::vector<file_chunk::patch> out;
  for (auto& x : std::views::reverse(old_chunk(chunk).patches))
    if ((x.blocks & ~std::exchange(blocks, blocks | x.blocks)) != 0)
      out.push_back(x);
  std::ranges::reverse(out);
  return out;
}

} // namespace coppice
