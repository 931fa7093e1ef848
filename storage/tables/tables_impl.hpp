// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/lmdb/fair_lock.hpp"
#include "storage/tables/overlay.hpp"
#include "storage/tables/tables.hpp"

#include <array>
#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

// Only for the implementation of `tables`.

namespace coppice {

inline constexpr auto applied_key = std::string_view{"applied"};

struct tables::impl {
  // -- constructors, destructors, and assignment operators --------------------

  impl(lmdb_env x, const tables_options& xs)
    : options(xs),
      env(std::move(x)),
      active(std::make_unique<overlay>()) {
    // nop
  }

  ~impl() {
    {
      std::unique_lock guard{flush_lock};
      stopping = true;
    }
    wake.notify_all();
    if (flusher.joinable())
      flusher.join();
  }

  result<> load();

  // -- modifiers: the thread that applies -------------------------------------

  bool is_full() const {
    return active->keys() >= options.max_keys
           || active->bytes() >= options.max_bytes;
  }

  void freeze();

  result<> make_room();

  result<> await_flush(bool now);

  // -- modifiers: the thread that flushes -------------------------------------

  void flush_loop();

  bool flush_once();

  result<> write_frozen();

  // -- properties -------------------------------------------------------------

  table_view::layers layers(const lmdb_txn& txn, overlay* top) const {
    return {top, frozen.get(), &txn, &handles};
  }

  bool is_pending() {
    std::unique_lock guard{flush_lock};
    return pending;
  }

  // -- member variables -------------------------------------------------------

  const tables_options options;

  lmdb_env env;

  std::array<MDB_dbi, table_count> handles{};

  /// Guards the layers. Take it before beginning a transaction, never after:
  /// see `tables::read_view`.
  mutable fair_lock lock;

  /// Changed under `lock`, by the thread that applies.
  std::unique_ptr<overlay> active;

  /// Set by the thread that applies and dropped by the one that flushes, both
  /// under `lock`; never changed in between.
  std::unique_ptr<overlay> frozen;

  /// Last entry in `frozen`, or in the overlay before it. Does not change while
  /// a flush is pending.
  log_base frozen_end;

  /// Last entry that was applied. Changed under `lock`.
  log_base end;

  /// Index of `end`, for any thread.
  std::atomic<uint64_t> applied = 0;

  std::atomic<uint64_t> durable = 0;

  /// While it is set, only a full overlay is flushed.
  std::atomic<bool> is_compacting = false;

  // Only for the thread that applies.

  /// Set once something could not be read: the tables are then half changed.
  std::optional<error> broken;

  /// When `flush_due` first saw unflushed changes.
  std::optional<time_point> dirty_since;

  // Guarded by `flush_lock`.

  mutable std::mutex flush_lock;

  std::condition_variable wake;

  std::condition_variable flushed;

  /// There is a frozen overlay that is not on disk.
  bool pending = false;

  /// Somebody waits for the flush: try again without a pause.
  bool hurry = false;

  bool stopping = false;

  uint64_t failures = 0;

  std::optional<error> last_error;

  std::thread flusher;
};

} // namespace coppice
