// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/lmdb/lmdb_pages.hpp"

#include <lmdb.h>

#include <bit>
#include <cstring>

static_assert(MDB_VERSION_MAJOR == 0 && MDB_VERSION_MINOR == 9);
static_assert(sizeof(size_t) == sizeof(uint64_t));
static_assert(std::endian::native == std::endian::little);

namespace coppice::lmdb_pages {

namespace {

// Kinds of pages.
constexpr uint16_t branch_page = 1;
constexpr uint16_t leaf_page_flag = 2;
constexpr uint16_t overflow_page_flag = 4;
constexpr uint16_t head_page_flag = 8;

// Flags of the items of a leaf.
constexpr uint16_t large_value = 1;
constexpr uint16_t table_node_flag = 2;

constexpr uint32_t head_magic = 0xBEEFC0DE;
constexpr uint32_t head_version = 1;

constexpr size_t tree_record_bytes = 48;
constexpr size_t head_bytes = header_bytes + 24 + 2 * tree_record_bytes + 16;
constexpr size_t node_header_bytes = 8;

/// LMDB's cursors reach no deeper.
constexpr unsigned max_depth = 32;

template <class T>
T field(std::string_view bytes, size_t at) {
  T x{};
  if (at <= bytes.size() && sizeof(x) <= bytes.size() - at)
    std::memcpy(&x, bytes.data() + at, sizeof(x));
  return x;
}

bool is_page(std::string_view bytes, uint64_t number, uint16_t kind) {
  return bytes.size() >= header_bytes && field<uint64_t>(bytes, 0) == number
         && field<uint16_t>(bytes, 10) == kind;
}

/// Checks the fields that LMDB reads even from the older of its two meta pages.
bool is_head(std::string_view bytes, uint64_t number) {
  return bytes.size() >= head_bytes && is_page(bytes, number, head_page_flag)
         && field<uint32_t>(bytes, 16) == head_magic
         && field<uint32_t>(bytes, 20) == head_version;
}

size_t page_size_in_head(std::string_view bytes) {
  return field<uint32_t>(bytes, 40);
}

uint64_t commit_number_in_head(std::string_view bytes) {
  return field<uint64_t>(bytes, 144);
}

/// @param taken Is increased by the space that the item takes.
std::optional<node> decode_node(std::string_view in, bool is_leaf,
                                size_t& taken) {
  if (in.size() < node_header_bytes)
    return std::nullopt;
  auto low = field<uint32_t>(in, 0);
  auto flags = field<uint16_t>(in, 4);
  size_t key_bytes = field<uint16_t>(in, 6);
  size_t data_bytes = !is_leaf ? 0 : flags == large_value ? 8 : low;
  auto size = node_header_bytes + key_bytes + data_bytes;
  if (size > in.size() || (is_leaf && flags > table_node_flag))
    return std::nullopt;
  taken += size + size % 2;
  node x;
  x.key = in.substr(node_header_bytes, key_bytes);
  if (!is_leaf) {
    x.page = uint64_t{flags} << 32 | low;
    return x;
  }
  x.value_bytes = low;
  x.is_table = flags == table_node_flag;
  if (flags == large_value)
    x.page = number_at(in, node_header_bytes + key_bytes);
  else
    x.value = in.substr(node_header_bytes + key_bytes, data_bytes);
  return x;
}

} // namespace

uint64_t number_at(std::string_view bytes, size_t at) {
  return field<uint64_t>(bytes, at);
}

std::optional<head> decode_heads(std::string_view bytes) {
  auto size = page_size_in_head(bytes);
  if (!is_head(bytes, 0) || !std::has_single_bit(size) || size < head_bytes
      || size > max_page_bytes || size > bytes.size())
    return std::nullopt;
  auto second = bytes.substr(size);
  auto even = commit_number_in_head(bytes);
  auto odd = commit_number_in_head(second);
  auto take_turns = even % 2 == 0 && (odd == even + 1 || odd + 1 == even);
  if (!is_head(second, 1) || page_size_in_head(second) != size
      || !(take_turns || (even == 0 && odd == 0)))
    return std::nullopt;
  auto newer = odd > even ? second : bytes;
  auto free = decode_tree(newer.substr(40, tree_record_bytes));
  auto tables = decode_tree(newer.substr(88, tree_record_bytes));
  if (!free || !tables || free->flags != MDB_INTEGERKEY || tables->flags != 0)
    return std::nullopt;
  return head{size, *free, *tables, number_at(newer, 136),
              commit_number_in_head(newer)};
}

std::optional<tree> decode_tree(std::string_view bytes) {
  tree x{field<uint16_t>(bytes, 4), field<uint16_t>(bytes, 6),
         number_at(bytes, 32), number_at(bytes, 40)};
  if (bytes.size() != tree_record_bytes
      || (x.flags & ~unsigned{MDB_INTEGERKEY}) != 0 || x.depth > max_depth
      || (x.root == no_page) != (x.depth == 0))
    return std::nullopt;
  return x;
}

std::optional<std::vector<node>> decode_page(std::string_view page,
                                             uint64_t number, bool is_leaf) {
  size_t lower = field<uint16_t>(page, 12);
  size_t upper = field<uint16_t>(page, 14);
  if (!is_page(page, number, is_leaf ? leaf_page_flag : branch_page)
      || lower <= header_bytes || lower % 2 != 0 || lower > upper
      || upper > page.size())
    return std::nullopt;
  std::vector<node> out;
  out.reserve((lower - header_bytes) / 2);
  size_t taken = 0;
  for (auto at = header_bytes; at < lower; at += 2) {
    size_t offset = field<uint16_t>(page, at);
    auto x = offset < upper || offset >= page.size()
               ? std::nullopt
               : decode_node(page.substr(offset), is_leaf, taken);
    if (!x)
      return std::nullopt;
    out.push_back(*x);
  }
  if (taken != page.size() - upper)
    return std::nullopt;
  return out;
}

std::optional<uint64_t> decode_overflow(std::string_view bytes,
                                        uint64_t number) {
  if (!is_page(bytes, number, overflow_page_flag))
    return std::nullopt;
  return field<uint32_t>(bytes, 12);
}

} // namespace coppice::lmdb_pages
