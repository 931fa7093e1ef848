// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/lmdb/lmdb_txn.hpp"
#include "storage/tables/overlay.hpp"
#include "storage/tables/table.hpp"

#include <array>
#include <optional>
#include <string_view>

namespace coppice {

/// The tables as of one index of the log: in-memory layers over an LMDB
/// transaction.
///
/// `tables` makes one for the duration of a call. The values and keys that it
/// returns are valid until that call ends, even if the row changes meanwhile.
///
/// If a read fails or a row does not decode, the row looks absent, and the
/// error is kept as the `failure` of the view. `tables` then rejects the
/// outcome of the whole call, so the code in between needs no error paths.
class table_view {
public:
  // -- member types -----------------------------------------------------------

  /// Layers, topmost first. Either overlay may be null.
  struct layers {
    overlay* active = nullptr;
    const overlay* frozen = nullptr;
    const lmdb_txn* base = nullptr;
    const std::array<MDB_dbi, table_count>* handles = nullptr;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit table_view(const layers& xs) : layers_(xs) {
    // nop
  }

  table_view(const table_view&) = delete;

  table_view& operator=(const table_view&) = delete;

  // -- modifiers --------------------------------------------------------------

  /// Writes a row, replacing any existing one.
  /// @pre *key* has 1 to 511 bytes.
  void put(table where, std::string_view key, std::string_view value);

  /// Writes a row that does not exist yet: if it is erased before it is
  /// flushed, LMDB never sees it.
  /// @pre *key* is absent.
  void insert_new(table where, std::string_view key, std::string_view value);

  /// Erases a row, if there is one.
  void erase(table where, std::string_view key);

  // -- properties -------------------------------------------------------------

  /// Returns the value of *key*.
  std::optional<std::string_view> get(table where, std::string_view key) const;

  /// Returns the first row whose key is not less than *key*.
  std::optional<table_row> lower_bound(table where, std::string_view key) const;

  /// Does the same among the keys that begin with *prefix*, as *key* must.
  std::optional<table_row> first_within(table where, std::string_view prefix,
                                        std::string_view key) const;

  /// Returns the first failure.
  const std::optional<error>& failure() const noexcept {
    return failure_;
  }

  /// Records a failure; only the first one is kept.
  void fail(error x) const;

private:
  friend class table_cursor;

  /// Returns the view's cursor over a table in LMDB, or null if there is no
  /// LMDB or the view has failed to open the cursor.
  lmdb_cursor* base_cursor(table where) const;

  // -- member variables -------------------------------------------------------

  layers layers_;

  /// Opened when first needed. A lookup near the previous one saves the descent
  /// through the tree.
  mutable std::array<std::optional<lmdb_cursor>, table_count> cursors_;

  mutable std::optional<error> failure_;
};

/// Walks over the rows of a table in key order, with all layers merged. Cheaper
/// than repeated calls to `lower_bound`.
///
/// @pre The table is not changed between a seek and a `next`.
class table_cursor {
public:
  // -- constructors, destructors, and assignment operators --------------------

  table_cursor(const table_view& view, table where);

  // -- modifiers --------------------------------------------------------------

  /// Returns the first row whose key is not less than *key*.
  std::optional<table_row> seek(std::string_view key);

  /// Returns the row after the one returned last.
  /// @pre The last call returned a row.
  std::optional<table_row> next();

  /// Like `seek` and `next`, but they stop at the first key that does not begin
  /// with *prefix*, and so do not walk over the erased rows behind it.
  std::optional<table_row> seek_within(std::string_view prefix,
                                       std::string_view key);
  std::optional<table_row> next_within(std::string_view prefix);

private:
  // -- member types -----------------------------------------------------------

  /// A position in one overlay.
  struct position {
    const overlay::map_type* rows = nullptr;
    overlay::map_type::const_iterator at{};

    bool stands() const {
      return rows && at != rows->end();
    }
  };

  friend class table_view;

  // -- constructors, destructors, and assignment operators --------------------

  table_cursor(const table_view& view, table where, lmdb_cursor* base);

  // -- modifiers --------------------------------------------------------------

  void take(result<std::optional<lmdb_row>> x);

  // -- properties -------------------------------------------------------------

  std::optional<table_row> checked_base_row() const;

  std::optional<std::string_view> smallest() const;

  size_t count_changes() const;

  // -- member variables -------------------------------------------------------

  const table_view* view_;

  table where_;

  /// Number of changes of the table before the last seek.
  size_t changes_ = 0;

  /// Positions in the overlays, topmost first.
  std::array<position, 2> tops_;

  std::optional<lmdb_cursor> own_base_;

  /// Cursor over LMDB; null if there is nothing below the overlays.
  lmdb_cursor* base_;

  /// Row at `base_`.
  std::optional<lmdb_row> base_row_;

  /// That row has been returned or hidden; the next one must be fetched.
  bool base_used_ = false;
};

} // namespace coppice
