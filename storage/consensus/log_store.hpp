// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/consensus/log_entry.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace coppice {

/// Metadata of an entry that the engine needs at startup.
struct log_head {
  uint64_t term = 0;
  entry_type type = entry_type::command;
  uint32_t size = 0; ///< Size of the data in bytes.
};

/// Everything that a log store knows at startup, without the data of commands.
struct log_image {
  hard_state state;
  log_base base;
  std::vector<log_head> heads; ///< Entries after the base, in order.
  std::vector<configuration_record> configurations; ///< Those in the log.

  uint64_t last_index() const noexcept {
    return base.position.index + heads.size();
  }
};

/// Changes of one turn, applied in this order, all or nothing.
struct log_write {
  std::optional<hard_state> state;
  /// Drops all entries; the log continues after this base.
  std::optional<log_base> reset;
  /// Drops the entries from this index on; 0 drops none.
  uint64_t truncate_from = 0;
  /// Appends these entries at *first*, which is right after the last one.
  uint64_t first = 0;
  std::span<const log_entry> entries;
  /// Drops the entries up to this base.
  std::optional<log_base> trim;

  bool empty() const noexcept {
    return !state && !reset && truncate_from == 0 && entries.empty() && !trim;
  }
};

/// The durable part of a replica: its log and its hard state. Implementations
/// are not thread-safe: exactly one replica uses a store.
class log_store {
public:
  virtual ~log_store() = default;

  // -- modifiers --------------------------------------------------------------

  /// Applies *x* in one transaction. Durable on return.
  /// @returns `ec::storage_failure` if nothing of *x* was applied. The same
  ///          call may be repeated.
  virtual result<> write(const log_write& x) = 0;

  /// Uses what tables of *format* allow: a write-ahead file, and checksums.
  result<> follow_tables(uint32_t format);

  /// Uses a write-ahead file from here on. After a failure the store works as
  /// before.
  virtual result<> use_wal() {
    return ok();
  }

  /// The same for checksums.
  /// @pre `use_wal` was called.
  virtual result<> use_checksums() {
    return ok();
  }

  /// Makes the last entries as safe from damage as the others, before a stop.
  virtual result<> settle() {
    return ok();
  }

  // -- properties -------------------------------------------------------------

  /// Returns the damage that has been found. Such a log may lack promises that
  /// this member has made, so it must not vote again.
  virtual std::optional<error> damage() const {
    return std::nullopt;
  }

  /// Returns an error if a file is gone, though everything can still be read.
  virtual std::optional<error> loss() const {
    return std::nullopt;
  }

  /// Reads what the engine needs at startup.
  /// @returns `ec::corrupt_store` if the log has a gap or an invalid row.
  virtual result<log_image> load() = 0;

  /// Reads entries in [*from*, *to*), as many as fit in *max_bytes* of data,
  /// but at least one.
  /// @returns `ec::corrupt_store` if one of them is missing.
  virtual result<std::vector<log_entry>> read(uint64_t from, uint64_t to,
                                              size_t max_bytes) = 0;

  /// Returns the index after the base, whether or not it has an entry.
  virtual uint64_t first_index() const = 0;

  /// Returns the last index, or that of the base if there are no entries.
  virtual uint64_t last_index() const = 0;
};

} // namespace coppice
