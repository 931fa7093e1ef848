// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/lmdb/lmdb_env.hpp"
#include "storage/local/held_store.hpp"

#include <filesystem>
#include <memory>
#include <optional>

namespace coppice {

/// Held requests in an LMDB environment of their own. The mark that a request
/// is being delivered is a separate row, so the request, which may be large, is
/// written only once.
class lmdb_held_store : public held_store {
public:
  struct opened_store {
    std::unique_ptr<lmdb_held_store> store;
    held_rows found;
    /// Why the former folder was moved away, if it was.
    std::optional<error> damage;
  };

  /// Opens the store in the folder *dir*, creating it if needed. Moves rows
  /// that cannot be read to a table of their own, and a folder with damaged
  /// pages to DIR.damaged.
  /// @returns `corrupt_store` if a newer program wrote it or it cannot be read
  ///          at all; nothing is changed then.
  static result<opened_store> open(const std::filesystem::path& dir);

  result<> write(const std::vector<held_change>& xs) override;

private:
  struct tables {
    MDB_dbi request = 0;
    MDB_dbi delivered = 0;
    MDB_dbi damaged = 0;
  };

  lmdb_held_store(lmdb_env env, tables dbis);

  /// Reads all rows and sets damaged ones aside.
  result<held_rows> load();

  result<> load_requests(lmdb_txn& txn, held_rows& out);

  result<> load_marks(lmdb_txn& txn, held_rows& out);

  result<> apply(lmdb_txn& txn, const held_change& x);

  lmdb_env env_;

  tables dbis_;
};

} // namespace coppice
