// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/consensus/log_store.hpp"
#include "storage/consensus/wal_file.hpp"
#include "storage/lmdb/lmdb_env.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <vector>

namespace coppice {

/// What `check_log` has found.
struct log_findings {
  file_findings file;
  /// Any damage, that of the write-ahead file included.
  std::optional<error> damage{};
  log_base base{};
};

/// Checks the whole log in the folder *dir*, and changes nothing.
/// @returns `corrupt_store` if a newer version wrote it, `storage_failure` if
///          it cannot be opened.
result<log_findings> check_log(const std::filesystem::path& dir);

/// Stores a replica's log in an LMDB environment of its own, and its newest
/// entries in a `wal_file`. Each transaction moves those to LMDB.
/// `docs/disk-format.md` has the layout.
class lmdb_log_store : public log_store {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// Opens the log in the folder *dir*, or creates an empty one.
  /// @param map_size_bytes Initial address space; it grows as needed.
  /// @returns `ec::corrupt_store` if a newer version wrote it,
  ///          `ec::storage_failure`.
  static result<std::unique_ptr<lmdb_log_store>>
  open(const std::filesystem::path& dir,
       size_t map_size_bytes = size_t{64} << 20);

  // -- modifiers --------------------------------------------------------------

  result<> write(const log_write& x) override;

  result<> use_wal() override;

  result<> use_checksums() override;

  result<> settle() override;

  /// Returns the file, for checks and upkeep from any thread.
  lmdb_env& environment() noexcept {
    return env_;
  }

  // -- properties -------------------------------------------------------------

  std::optional<error> damage() const override;

  std::optional<error> loss() const override;

  result<log_image> load() override;

  result<std::vector<log_entry>> read(uint64_t from, uint64_t to,
                                      size_t max_bytes) override;

  uint64_t first_index() const override {
    return base_ + 1;
  }

  uint64_t last_index() const override {
    return last_;
  }

private:
  // -- member types -----------------------------------------------------------

  /// Indexes of the base and of the last entry.
  struct extent {
    uint64_t base = 0;
    uint64_t last = 0;
  };

  // -- constructors, destructors, and assignment operators --------------------

  lmdb_log_store(lmdb_env env, MDB_dbi log);

  // -- modifiers --------------------------------------------------------------

  result<> open_wal();
  result<> renew_wal(uint32_t format);
  result<> commit(const log_write& x);
  result<> absorb_wal(lmdb_txn& txn, uint64_t next_salt) const;
  result<> put_meta(lmdb_txn& txn, const log_write& x) const;
  result<> erase(lmdb_txn& txn, uint64_t from, uint64_t to) const;
  result<> append(lmdb_txn& txn, uint64_t first,
                  std::span<const log_entry> xs) const;
  result<extent> carry_out(lmdb_txn& txn, const log_write& x) const;

  // -- properties -------------------------------------------------------------

  /// Returns the last entries, which LMDB does not have.
  std::span<const log_entry> in_wal() const {
    return wal_ ? wal_->entries() : std::span<const log_entry>{};
  }

  result<log_entry> read_one(const lmdb_txn& txn, uint64_t index) const;

  // -- member variables -------------------------------------------------------

  lmdb_env env_;

  MDB_dbi log_;

  std::optional<wal_file> wal_;

  /// Format that the next transaction stores.
  uint32_t format_ = 1;

  uint64_t base_ = 0;

  uint64_t last_ = 0;
};

} // namespace coppice
