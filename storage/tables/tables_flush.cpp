// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/invariant.hpp"
#include "runtime/key_codec.hpp"
#include "storage/tables/tables_impl.hpp"

namespace coppice {

namespace {

/// Applies the entries of an overlay to their table in LMDB.
result<> write_entries(lmdb_cursor& table, const overlay::map_type& entries) {
  table.defer_value_checks();
  auto last = table.last();
  if (!last)
    return last.as_failure();
  auto first_appended
    = last.value() ? entries.upper_bound(last.value()->first) : entries.begin();
  auto appends = false;
  for (auto i = entries.begin(); i != entries.end(); ++i) {
    appends = appends || i == first_appended;
    if (i->erased) {
      if (auto done = table.erase(i->key); !done)
        return done.as_failure();
    } else if (auto done
               = table.put(i->key, i->value, appends ? MDB_APPEND : 0);
               !done) {
      return done;
    }
  }
  return ok();
}

} // namespace

// -- modifiers: the thread that applies ---------------------------------------

/// Hands the active overlay over to be flushed.
/// @pre No flush is pending.
void tables::impl::freeze() {
  auto next = std::make_unique<overlay>();
  {
    auto guard = lock.alone();
    // Here, because nobody supervises the thread that flushes.
    COPPICE_ASSERT(!frozen && !broken);
    COPPICE_ASSERT(durable <= applied && applied == end.position.index);
    frozen = std::move(active);
    active = std::move(next);
    frozen_end = end;
  }
  dirty_since.reset();
  {
    std::unique_lock guard{flush_lock};
    pending = true;
  }
  if (options.background)
    wake.notify_all();
  else
    flush_once();
}

result<> tables::impl::make_room() {
  if (!is_full())
    return ok();
  COPPICE_TRY(await_flush(false));
  freeze();
  return ok();
}

/// Waits until no flush is pending, or until it has failed.
/// @param now Tries again at once if it has failed before.
result<> tables::impl::await_flush(bool now) {
  if (!options.background && is_pending())
    flush_once();
  std::unique_lock guard{flush_lock};
  auto seen = failures;
  if (options.background && pending && now) {
    hurry = true;
    wake.notify_all();
  }
  if (options.background)
    flushed.wait(guard, [&] {
      return !pending || failures != seen || (last_error && !now);
    });
  if (pending)
    return *last_error;
  return ok();
}

// -- modifiers: the thread that flushes ---------------------------------------

void tables::impl::flush_loop() {
  std::unique_lock guard{flush_lock};
  for (;;) {
    wake.wait(guard, [this] { return pending || stopping; });
    if (stopping)
      return;
    hurry = false;
    guard.unlock();
    auto written = flush_once();
    guard.lock();
    // Not `pending`: the next overlay may already have been handed over.
    if (!written)
      wake.wait_for(guard, options.retry_pause,
                    [this] { return hurry || stopping; });
  }
}

/// Returns whether the overlay was written.
bool tables::impl::flush_once() {
  auto written = write_frozen();
  auto done = written.has_value();
  std::unique_ptr<overlay> dropped;
  if (written) {
    auto guard = lock.alone();
    dropped = std::move(frozen);
    durable = frozen_end.position.index;
  }
  {
    std::unique_lock guard{flush_lock};
    if (written) {
      pending = false;
      last_error.reset();
    } else {
      ++failures;
      last_error = std::move(written).error();
    }
  }
  flushed.notify_all();
  return done; // Frees the overlay here, when nobody waits for a lock.
}

result<> tables::impl::write_frozen() {
  // No lock: until this thread drops it, nobody changes the frozen overlay or
  // its index. This may run twice, if the map has to grow, so it changes
  // nothing but the transaction.
  return env.write([this](lmdb_txn& txn) -> result<> {
    for (size_t i = 0; i < table_count; ++i) {
      auto& rows = frozen->rows(static_cast<table>(i));
      if (rows.empty())
        continue;
      auto cursor = txn.cursor(handles[i]);
      if (!cursor)
        return cursor.as_failure();
      COPPICE_TRY(write_entries(cursor.value(), rows));
      if (i == to_index(table::meta))
        COPPICE_TRY(env.follow_format(txn));
    }
    return txn.put(handles[to_index(table::meta)], applied_key,
                   encode(frozen_end));
  });
}

} // namespace coppice
