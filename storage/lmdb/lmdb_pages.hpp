// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

// The layout of a file of LMDB 0.9 on a 64-bit machine. These functions trust
// no byte of it.

namespace coppice::lmdb_pages {

/// The root of an empty table.
inline constexpr uint64_t no_page = ~uint64_t{0};

/// The pages before this one are the two heads of the file.
inline constexpr uint64_t first_page = 2;

inline constexpr size_t header_bytes = 16;

/// Largest size of a page.
inline constexpr size_t max_page_bytes = 32 << 10;

/// A B+ tree: the free pages, the list of tables, or a table.
struct tree {
  unsigned flags = 0;
  unsigned depth = 0;
  uint64_t rows = 0;
  uint64_t root = no_page;
};

/// The state after one commit.
struct head {
  size_t page_bytes = 0;
  tree free;
  tree tables;
  uint64_t last_page = 0;
  uint64_t commit = 0;
};

/// An item of a page.
struct node {
  std::string_view key;
  /// In a leaf, unless the value has pages of its own.
  std::string_view value;
  size_t value_bytes = 0;
  /// In a branch: the child. In a leaf: where the value begins, if not here.
  std::optional<uint64_t> page;
  /// Whether the value is a `tree`.
  bool is_table = false;
};

uint64_t number_at(std::string_view bytes, size_t at);

/// Returns the newer head of a file that begins with *bytes*, if both heads fit
/// each other.
std::optional<head> decode_heads(std::string_view bytes);

std::optional<tree> decode_tree(std::string_view bytes);

/// Returns the items of a page, if it is the page *number*, is of that kind,
/// and they fill exactly the space that its header claims.
std::optional<std::vector<node>> decode_page(std::string_view page,
                                             uint64_t number, bool is_leaf);

/// Returns how many pages a large value takes, if *bytes* begin with the header
/// of such a page with this number.
std::optional<uint64_t> decode_overflow(std::string_view bytes,
                                        uint64_t number);

} // namespace coppice::lmdb_pages
