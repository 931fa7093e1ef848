// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/file_patches.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/key_codec.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace coppice {

namespace {

constexpr uint32_t max_blocks_in_chunk = std::numeric_limits<block_set>::digits;

static_assert(large_chunk_bytes <= max_blocks_in_chunk * patch_block_bytes);

} // namespace

std::vector<block_sum> sums_of_blocks(std::string_view data) {
  std::vector<block_sum> out;
  for (size_t at = 0; at < data.size(); at += patch_block_bytes) {
    auto block = data.substr(at, patch_block_bytes);
    auto sum = XXH3_128bits(block.data(), block.size());
    out.push_back({sum.low64, sum.high64});
  }
  return out;
}

uint64_t sum_of_chunk(std::span<const block_sum> xs) {
  uint64_t out = 0;
  // Any odd factor makes the order count.
  for (auto& x : xs)
    out = out * 0x9E3779B97F4A7C15 + x[0];
  return out;
}

std::vector<byte_range> ranges_of(block_set blocks, uint32_t size) {
  std::vector<byte_range> out;
  for (uint32_t at = 0; blocks != 0 && at < size;
       blocks >>= 1, at += patch_block_bytes) {
    if ((blocks & 1) == 0)
      continue;
    if (out.empty() || out.back().offset + out.back().size != at)
      out.push_back({at, 0});
    out.back().size += std::min(patch_block_bytes, size - at);
  }
  return out;
}

std::string patch_header(block_set blocks) {
  std::string out;
  append_big_endian(out, blocks);
  return out;
}

uint32_t file_chunk::size_of(const patch& x) const {
  uint32_t out = sizeof(block_set);
  for (auto& part : ranges_of(x.blocks, range.size))
    out += part.size;
  return out;
}

bool file_chunk::apply(const patch& x, std::string_view patch_data,
                       std::string& data) const {
  if (data.size() != range.size || patch_data.size() != size_of(x)
      || !patch_data.starts_with(patch_header(x.blocks)))
    return false;
  patch_data.remove_prefix(sizeof(block_set));
  for (auto [offset, size] : ranges_of(x.blocks, range.size)) {
    patch_data.copy(data.data() + offset, size);
    patch_data.remove_prefix(size);
  }
  return &x != &patches.back() || is_content(data);
}

bool file_chunk::is_content(std::string_view data) const {
  return patches.empty()
           ? is_intact(*id, data)
           : sum_of_chunk(sums_of_blocks(data)) == patches.back().sum;
}

std::vector<file_chunk> chunks_of(const proto::FileEntry& x) {
  std::vector<file_chunk> out;
  auto next = x.patches().begin();
  for (auto i = 0; i < x.chunks_size(); ++i) {
    if (i > 0 && next != x.patches().end()
        && std::cmp_equal(next->place(), i)) {
      out.back().patches.push_back({&x.chunks(i), next->blocks(), next->sum()});
      ++next;
      continue;
    }
    auto size = chunk_size(x, static_cast<int>(out.size()));
    out.push_back({{out.size() * x.chunk_bytes(), size}, &x.chunks(i)});
  }
  return out;
}

void add_patch(const file_chunk::patch& what, proto::FileEntry& x) {
  auto& out = *x.add_patches();
  out.set_place(static_cast<uint32_t>(x.chunks_size()));
  out.set_blocks(what.blocks);
  out.set_sum(what.sum);
  x.add_chunks(*what.id);
}

} // namespace coppice
