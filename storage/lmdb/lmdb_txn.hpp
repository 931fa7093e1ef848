// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"
#include "storage/lmdb/lmdb_damage.hpp"
#include "storage/lmdb/row_checksum.hpp"

#include <lmdb.h>

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coppice {

/// A key and its value. Both point into LMDB's map and are valid until the next
/// write of the same transaction, or its end.
using lmdb_row = std::pair<std::string_view, std::string_view>;

/// Returns the value that a row gets in a copy; `nullopt` keeps its own.
using lmdb_rewriter
  = std::function<std::optional<std::string>(const lmdb_table&, lmdb_row)>;

/// Turns the LMDB or system code *rc* into an error that says what was
/// attempted, and in which folder.
///
/// `storage_failure` for failures of a disk (no space and I/O errors have texts
/// of their own), `corrupt_store` for data that cannot be read back, and
/// `invalid_argument` for a key or value of an impossible size.
error lmdb_error(int rc, std::string_view attempt,
                 const std::filesystem::path& dir);

/// What the transactions of an environment share.
struct lmdb_context {
  std::filesystem::path file() const {
    return dir / lmdb_file_name;
  }

  std::filesystem::path dir;
  /// By LMDB's handle. Changes only while tables are opened.
  std::vector<lmdb_table> tables;
  lmdb_damage damage;
};

/// Walks over one table of a transaction in key order. Must not outlive the
/// call of `lmdb_env::read` or `lmdb_env::write` that it was made in.
class lmdb_cursor {
public:
  // -- modifiers --------------------------------------------------------------

  /// Leaves it to the caller to call `check_value` for the rows that it uses.
  void defer_value_checks() noexcept {
    defers_checks_ = true;
  }

  /// Goes to the first row whose key is not less than *key*.
  result<std::optional<lmdb_row>> seek(std::string_view key);

  /// Returns the value of *key*. That is cheaper for a key near the previous
  /// one. The position afterwards is unspecified.
  result<std::optional<std::string_view>> get(std::string_view key);

  /// Goes to the first row.
  result<std::optional<lmdb_row>> first();

  /// Goes to the last row.
  result<std::optional<lmdb_row>> last();

  /// Goes to the next row, or to the first one if it has no position yet.
  result<std::optional<lmdb_row>> next();

  /// Goes to the previous row, or to the last one if it has no position yet.
  result<std::optional<lmdb_row>> previous();

  /// Writes a row. Cheaper than `lmdb_txn::put` if keys come in order.
  /// @param flags LMDB flags, e.g. `MDB_APPEND`.
  result<> put(std::string_view key, std::string_view value,
               unsigned flags = 0);

  /// Erases the row with exactly this key.
  /// @returns Whether there was one.
  result<bool> erase(std::string_view key);

  // -- properties -------------------------------------------------------------

  /// Compares the value of the current row with its checksum.
  result<> check_value() const;

  /// Returns whether the latest search for an absent key has also shown that no
  /// key begins with *prefix*.
  /// @pre The transaction does not write, and keys are ordered by their bytes.
  bool is_known_absent(std::string_view prefix) const noexcept {
    return gap_ && gap_->before < prefix
           && (gap_->after.empty()
               || prefix < gap_->after.substr(0, prefix.size()));
  }

private:
  // -- member types -----------------------------------------------------------

  friend class lmdb_txn;

  /// The keys of two adjacent rows; a key is empty at either end of the table.
  struct gap {
    std::string_view before;
    std::string_view after;
  };

  struct closer {
    void operator()(MDB_cursor* x) const noexcept {
      mdb_cursor_close(x);
    }
  };

  // -- constructors, destructors, and assignment operators --------------------

  lmdb_cursor(MDB_cursor* cursor, class lmdb_txn* txn, const lmdb_table& table)
    : cursor_(cursor),
      txn_(txn),
      table_(&table) {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  /// Moves, and checks only the key.
  result<std::optional<lmdb_row>> go(MDB_cursor_op op, std::string_view key);

  result<std::optional<lmdb_row>> find(std::string_view key);

  /// Goes to the row before the absent *key*, and fails if a damaged key has
  /// misled the search.
  /// @param after The row at which the search has ended.
  result<std::optional<lmdb_row>>
  check_gap(std::string_view key, const std::optional<lmdb_row>& after);

  result<std::optional<lmdb_row>> checked(result<std::optional<lmdb_row>> x);

  // -- member variables -------------------------------------------------------

  std::unique_ptr<MDB_cursor, closer> cursor_;

  /// Records failures, so that a full map is not missed.
  class lmdb_txn* txn_;

  const lmdb_table* table_;

  /// The current row as it is stored, and its checksum if it has one.
  lmdb_row stored_;

  std::optional<row_checksum> checksum_;

  /// Where the latest search for an absent key has ended.
  std::optional<gap> gap_;

  bool defers_checks_ = false;
};

/// A transaction, as `lmdb_env` passes it to a function. Valid only during that
/// call and on its thread. It adds the checksums of rows, and checks and strips
/// them: a read that meets damage returns `corrupt_store`.
class lmdb_txn {
public:
  // -- constructors, destructors, and assignment operators --------------------

  lmdb_txn(const lmdb_txn&) = delete;

  lmdb_txn& operator=(const lmdb_txn&) = delete;

  // -- modifiers --------------------------------------------------------------

  /// Writes a row, replacing any existing one.
  /// @param flags LMDB flags, e.g. `MDB_APPEND`.
  result<> put(MDB_dbi table, std::string_view key, std::string_view value,
               unsigned flags = 0);

  /// Erases a row.
  /// @returns Whether there was one.
  result<bool> erase(MDB_dbi table, std::string_view key);

  /// Erases all rows of a table.
  result<> clear(MDB_dbi table);

  /// Opens a table, creating it if needed. For several at once; otherwise see
  /// `lmdb_env::open_table`.
  result<MDB_dbi> open_table(const std::string& name, unsigned flags = 0);

  // -- properties -------------------------------------------------------------

  /// Returns the value of *key*, or `nullopt` if there is no such row. It
  /// points into the map, see `lmdb_row`.
  result<std::optional<std::string_view>> get(MDB_dbi table,
                                              std::string_view key) const;

  /// Returns a cursor over *table* that has no position yet.
  result<lmdb_cursor> cursor(MDB_dbi table) const;

  /// Returns the number of rows in *table*.
  result<size_t> size(MDB_dbi table) const;

  /// Writes all rows to a file without a name in *dir*, usable as `data.mdb`.
  /// Unlike a copy of pages, it has no trace of a rewritten value.
  result<unique_fd> copy_rows(const std::filesystem::path& dir,
                              const lmdb_rewriter& rewrite) const;

  /// Returns the error for *rc* and records the code: that is how
  /// `lmdb_env::write` notices that the map is full.
  error fail(int rc, std::string_view attempt) const;

private:
  // -- member types -----------------------------------------------------------

  friend class lmdb_cursor;

  friend class lmdb_env;

  // -- constructors, destructors, and assignment operators --------------------

  lmdb_txn(MDB_txn* txn, lmdb_context& env) : txn_(txn), env_(&env) {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  /// Writes a row with *put*, which takes LMDB's key, value and flags.
  template <class Put>
  result<> write_row(const lmdb_table& table, lmdb_row row, Put put);

  // -- properties -------------------------------------------------------------

  error bad_key(const lmdb_table& table) const;

  error bad_value(const lmdb_table& table, std::string_view key) const;

  // -- member variables -------------------------------------------------------

  MDB_txn* txn_;

  lmdb_context* env_;

  /// As of this transaction.
  checksum_mark mark_;

  /// First code that was not a success; mutable because reads fail too.
  mutable int failure_ = MDB_SUCCESS;
};

} // namespace coppice
