// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

// The layout of an LMDB 0.9 file on a 64-bit machine. These functions treat the
// file as untrusted input.

namespace coppice::lmdb_pages {

/// The root of an empty table.
inline constexpr uint64_t no_page = ~uint64_t{0};

/// The pages before this one are the file's two meta pages (`head`).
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

/// A meta page: the state of the file after one commit.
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
  /// The value of a leaf item, unless it is stored in overflow pages.
  std::string_view value;
  size_t value_bytes = 0;
  /// In a branch: the child page. In a leaf: the first overflow page, if any.
  std::optional<uint64_t> page;
  /// Whether the value is a `tree`.
  bool is_table = false;
};

/// Reads the 64-bit number at the offset *at*.
uint64_t number_at(std::string_view bytes, size_t at);

/// Returns the newer meta page of a file that begins with *bytes*, if the two
/// meta pages are consistent.
std::optional<head> decode_heads(std::string_view bytes);

std::optional<tree> decode_tree(std::string_view bytes);

/// Returns the items of a page. Returns `nullopt` unless the header matches
/// *number* and *is_leaf*, and the items fill exactly the space that it claims.
std::optional<std::vector<node>> decode_page(std::string_view page,
                                             uint64_t number, bool is_leaf);

/// Returns how many pages a large value takes, if *bytes* begin with the header
/// of the overflow page *number*.
std::optional<uint64_t> decode_overflow(std::string_view bytes,
                                        uint64_t number);

} // namespace coppice::lmdb_pages
