// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/lmdb/file_check.hpp"
#include "storage/lmdb/lmdb_txn.hpp"

#include <lmdb.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace coppice {

/// Options for opening an environment.
struct lmdb_options {
  /// Initial address space for the data, in bytes. It grows as needed; the file
  /// is only as large as its data.
  size_t map_size_bytes = size_t{64} << 20;

  /// Maximum number of named tables, including `meta`.
  unsigned max_dbs = 32;

  /// Maximum number of concurrent read transactions.
  unsigned max_readers = 126;

  /// LMDB's flags in addition to `MDB_NOTLS`. Those that weaken durability,
  /// e.g. `MDB_NOSYNC`, are for tests.
  unsigned flags = 0;

  /// Newest data format that this program knows, from 1.
  uint32_t format = 1;

  /// Format of a new folder; 0 selects the newest.
  uint32_t new_format = 0;

  /// Format from which rows have checksums; 0: none has them. The transaction
  /// that stores it begins to add them, and `add_checksums` does the rest.
  uint32_t checksums_from = 0;

  /// A smaller file is never compacted.
  size_t compact_from_bytes = size_t{32} << 20;
};

/// Returns the `corrupt_store` for a folder with a format above *known*.
error newer_format(const std::filesystem::path& dir, uint32_t found,
                   uint32_t known);

/// One folder of LMDB files, open in this process. The only class that knows
/// how transactions begin and end.
///
/// LMDB lets a process open a folder only once, and ties a write transaction to
/// the thread that began it, while CAF may run the next handler of an actor on
/// another thread. Hence the two rules that this class enforces: it cannot be
/// copied, and a transaction begins and ends within one call.
///
/// All members are thread-safe; writers wait for each other. But call none
/// inside `read` or `write`: growing the map waits for all transactions to end
/// and lets no new one overtake it, so a nested call can deadlock.
class lmdb_env {
public:
  // -- member types -----------------------------------------------------------

  using write_fun = std::function<result<>(lmdb_txn&)>;

  using read_fun = std::function<result<>(const lmdb_txn&)>;

  // -- constructors, destructors, and assignment operators --------------------

  /// Opens *dir*, creating it if needed, and drops readers of dead processes.
  /// @param dir A folder on a local disk that nothing else writes to and that
  ///            is not already open in this process. Damage may crash LMDB, so
  ///            call `check_folder` first.
  /// @returns `corrupt_store` if its format is newer than `options.format`;
  ///          nothing is changed then.
  static result<lmdb_env> open(const std::filesystem::path& dir,
                               const lmdb_options& options);

  /// Returns a stand-in for a file that must not be opened: all that it does
  /// fails with *why*.
  static lmdb_env unusable(const std::filesystem::path& dir, error why);

  lmdb_env(lmdb_env&&) noexcept;

  lmdb_env& operator=(lmdb_env&&) noexcept;

  /// @pre No transaction is open, and no table handle is in use.
  ~lmdb_env();

  // -- modifiers --------------------------------------------------------------

  /// Opens the table *name*, creating it if needed. Do this at startup, once
  /// per table: the handle is valid until the environment closes.
  /// @param flags LMDB flags, e.g. `MDB_INTEGERKEY`.
  result<MDB_dbi> open_table(const std::string& name, unsigned flags = 0);

  /// Calls *fun* with a write transaction and commits it, unless *fun* returns
  /// an error.
  ///
  /// If the map is full, it is doubled, within the free space of the disk, and
  /// *fun* is called AGAIN: whatever it does outside the transaction must
  /// tolerate that.
  /// @returns The error of *fun*, or `storage_failure`; nothing is changed
  ///          then.
  /// @post On success the changes survive a crash.
  result<> write(const write_fun& fun);

  /// Writes a compacted copy of the last committed state to the file *fd*,
  /// usable as `data.mdb` in another folder. Others can read and write
  /// meanwhile.
  /// @returns `storage_failure` if a disk fails. `corrupt_store` if a check of
  ///          the whole file finds any damage; nothing is written then.
  result<> copy_to(int fd);

  /// Checks the whole file.
  /// @returns `corrupt_store` for any damage.
  result<> expect_intact();

  /// Stores another format.
  result<> raise_format(uint32_t x);

  /// Begins to add checksums if *txn* has raised the format that far. `write`
  /// does that at its end; an earlier call spares later rows their conversion.
  result<> follow_format(lmdb_txn& txn) const;

  /// Adds checksums to some of the rows that lack them, in a short transaction.
  /// @returns Whether more are waiting for that.
  result<bool> add_checksums();

  /// Checks a part of the file, and records in `damage` what it finds.
  /// @returns Where the pass goes on.
  result<check_position> check(const check_step& step);

  /// Replaces the file by a compact copy, unless somebody writes meanwhile, or
  /// reads for long.
  /// @returns Whether it was replaced.
  result<bool> compact();

  /// Returns the damage that reads and checks have found. Once the file is
  /// broken, they and all writes fail.
  lmdb_damage& damage() const noexcept;

  // -- properties -------------------------------------------------------------

  /// Calls *fun* with a view of the last committed state. Keep it short: pages
  /// that it might see cannot be reused meanwhile.
  result<> read(const read_fun& fun) const;

  /// Returns the table that has the format number under the key `format`. Other
  /// keys are free for the user of the environment.
  MDB_dbi meta() const noexcept;

  /// Returns whether three quarters of a large file are free.
  bool is_sparse() const;

  /// Returns an error if the file was deleted: it still works, but nothing in
  /// it outlives this process.
  std::optional<error> deletion() const;

  /// Returns the current address space for the data, in bytes.
  size_t map_size_bytes() const;

  /// Returns the system's or LMDB's code for the last `write` if it failed, 0
  /// if it succeeded. `ENOSPC` can be temporary; after `EIO` the process should
  /// end. LMDB reports a write cut short by a full disk as `EIO`, which is
  /// returned as `ENOSPC` here.
  int last_write_code() const noexcept;

  const std::filesystem::path& dir() const noexcept;

private:
  // -- member types -----------------------------------------------------------

  struct impl;

  // -- constructors, destructors, and assignment operators --------------------

  explicit lmdb_env(std::unique_ptr<impl> x);

  // -- modifiers --------------------------------------------------------------

  result<> write_once(const write_fun& fun, int& rc);

  result<> check_format(const lmdb_options& options);

  result<> load_mark(lmdb_txn& txn) const;

  result<> advance_mark(lmdb_txn& txn) const;

  result<file_findings> inspect(const check_step& step);

  // -- member variables -------------------------------------------------------

  std::unique_ptr<impl> impl_;
};

} // namespace coppice
