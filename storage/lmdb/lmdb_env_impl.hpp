// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/lmdb/fair_lock.hpp"
#include "storage/lmdb/lmdb_env.hpp"

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

// Only for the implementation of `lmdb_env` and `lmdb_txn`.

namespace coppice {

/// Name of a compact copy that is being written.
inline constexpr const char* lmdb_copy_name = "data.mdb.compact";

/// Returns ENOSPC instead of EIO if the disk is nearly full: LMDB reports every
/// short write as EIO.
int clarify_lmdb_code(int rc, const std::filesystem::path& dir);

struct lmdb_abort {
  void operator()(MDB_txn* x) const noexcept {
    mdb_txn_abort(x);
  }
};

using lmdb_txn_ptr = std::unique_ptr<MDB_txn, lmdb_abort>;

struct lmdb_env::impl : lmdb_context {
  // -- constructors, destructors, and assignment operators --------------------

  impl(const std::filesystem::path& where, const lmdb_options& xs);

  ~impl() {
    close();
  }

  // -- modifiers --------------------------------------------------------------

  /// Sets `env`, even if it fails.
  result<> open();

  void close();

  /// Doubles the map, unless it has changed since it was *seen* bytes large.
  result<> grow(size_t seen);

  /// Grows the map if it is more than half full. The map cannot grow during a
  /// long read, and a writer that waited for it would block all other
  /// transactions.
  result<> grow_ahead();

  /// Takes a read transaction from the pool, or begins a new one.
  /// @pre The caller holds `map_lock`.
  result<lmdb_txn_ptr> take_reader();

  void give_back(lmdb_txn_ptr txn);

  /// Closes the file, and opens the file that has replaced it.
  /// @pre The caller holds `map_lock` exclusively.
  result<> reopen();

  // -- properties -------------------------------------------------------------

  /// Returns why `env` must not be used; `nullopt` if it is usable.
  /// @pre The caller holds `map_lock`.
  std::optional<error> refusal() const {
    return lost ? lost : damage.broken();
  }

  MDB_envinfo info() const;

  // -- member variables -------------------------------------------------------

  const lmdb_options options;

  MDB_dbi meta = 0;

  /// Held shared during a transaction, and exclusively to resize the map or to
  /// replace the file.
  mutable fair_lock map_lock;

  // Guarded by `map_lock`.

  MDB_env* env = nullptr;

  /// LMDB's descriptor of the file.
  int fd = -1;

  size_t map_size = 0;

  /// Set if replacing the file has failed half-way.
  std::optional<error> lost;

  /// Held while the header of the file is written, or read without LMDB.
  std::mutex commit_lock;

  /// Set once all rows have checksums, so readers can skip the `checksum_mark`.
  std::atomic<bool> has_checksums = false;

  std::atomic<int> last_code = MDB_SUCCESS;

  std::mutex spare_lock;

  /// Read transactions that were reset: renewing one is much cheaper than
  /// beginning a new one. Guarded by `spare_lock`.
  std::vector<lmdb_txn_ptr> spare_readers;
};

} // namespace coppice
