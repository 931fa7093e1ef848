// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// LMDB has no checksums, so the value of each row begins with two: one of its
// table and key, and one that also covers the value. A search can then check
// the keys that it passes without reading their values.

namespace coppice {

/// Size of both checksums.
inline constexpr size_t row_checksum_bytes = 6;

/// The table that every environment has, and its rows about the environment.
inline constexpr std::string_view meta_table_name = "meta";
inline constexpr std::string_view format_row_key = "format";
inline constexpr std::string_view checksum_mark_row_key = "checksums";

/// A named table of an environment.
struct lmdb_table {
  lmdb_table() = default;

  /// @param flags LMDB's flags for the table.
  lmdb_table(std::string_view its_name, unsigned flags);

  /// Compares keys as LMDB does. An empty one comes first.
  bool is_before(std::string_view x, std::string_view y) const noexcept;

  std::string name;
  uint64_t seed = 0;
  bool has_integer_keys = false;
  bool is_meta = false;
};

/// The checksums of one row.
class row_checksum {
public:
  row_checksum(const lmdb_table& table, std::string_view key) noexcept;

  /// Writes the checksums and *value* to *out*.
  void write(std::string_view value, char* out) const noexcept;

  /// Returns whether the bytes *stored* were written for this table and key.
  bool matches_key(std::string_view stored) const noexcept;

  /// Returns whether the value in *stored* is the one that was written.
  /// @pre `matches_key(stored)`
  bool matches_value(std::string_view stored) const noexcept;

private:
  uint64_t key_hash_;
};

/// Records which rows have checksums. Existing rows get checksums in the order
/// of table names and keys, and the mark advances in the same transaction.
struct checksum_mark {
  /// Returns whether any rows have checksums.
  bool exists() const noexcept {
    return is_complete || format != 0;
  }

  /// Returns whether the row with the key *row* in *where* has checksums.
  bool covers(const lmdb_table& where, std::string_view row) const noexcept {
    // Older versions must be able to read the format, to refuse it.
    if (where.is_meta
        && (row == format_row_key || row == checksum_mark_row_key))
      return row == checksum_mark_row_key;
    return is_complete
           || (where.name == table ? where.is_before(row, key)
                                   : where.name < table);
  }

  /// Repeats the format of the environment, whose own row has no checksum.
  uint32_t format = 0;
  bool is_complete = false;
  /// Unless *is_complete*: the first row without checksums.
  std::string table{};
  std::string key{};
};

/// @relates checksum_mark
std::string encode(const checksum_mark& x);

/// @relates checksum_mark
std::optional<checksum_mark> decode_checksum_mark(std::string_view in);

} // namespace coppice
