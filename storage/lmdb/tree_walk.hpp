// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/lmdb/file_check.hpp"
#include "storage/lmdb/lmdb_pages.hpp"
#include "storage/lmdb/row_checksum.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Reads the pages of a file, and reports an error if a page is used twice.
class page_reader {
public:
  page_reader(const lmdb_file& file, const lmdb_pages::head& head);

  /// Marks a page as used; fails if it is marked already or does not exist.
  result<> take(uint64_t number);

  /// Marks a page as used, and reads it.
  result<std::string> read_page(uint64_t number);

  /// Marks the overflow pages of a large value as used, and reads the value.
  result<std::string> read_value(uint64_t number, size_t bytes);

  error bad_page(uint64_t number, const char* what) const;

  error wrong_row_count_error() const;

private:
  result<std::string> read(uint64_t number, size_t bytes) const;

  const lmdb_file* file_;

  size_t page_bytes_;

  uint64_t last_page_;

  std::vector<bool> is_page_used_;
};

/// Visits the rows of a tree in order, and checks its structure.
class tree_walk {
public:
  /// Gets each row with its value. An error ends the walk.
  using visitor = std::function<result<>(const lmdb_pages::node&)>;

  tree_walk(page_reader& pages, const lmdb_pages::tree& tree, const visitor& f);

  /// Begins with the key *from*, and stops after about *bytes*.
  /// @returns The key at which to continue; `nullopt` at the end of the tree.
  result<std::optional<std::string>> run(std::string_view from, size_t bytes);

private:
  /// The keys in [lower, upper); an empty bound means no limit.
  struct key_range {
    std::string_view lower;
    std::string_view upper;
  };

  result<> visit_page(uint64_t number, unsigned depth, key_range range);

  result<> visit_row(lmdb_pages::node x);

  bool are_in_order(const std::vector<lmdb_pages::node>& xs, bool is_leaf,
                    key_range range) const;

  page_reader* pages_;

  lmdb_pages::tree tree_;

  const visitor* visit_;

  lmdb_table order_;

  std::string_view from_;

  /// Approximate number of bytes after which the walk stops.
  size_t room_ = 0;

  size_t bytes_ = 0;

  uint64_t rows_ = 0;

  std::optional<std::string> rest_;
};

} // namespace coppice
