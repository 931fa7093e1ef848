// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/consensus/log_entry.hpp"
#include "storage/lmdb/lmdb_env.hpp"
#include "storage/tables/formats.hpp"
#include "storage/tables/state_clock.hpp"
#include "storage/tables/table_view.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace coppice {

/// Returns the LMDB options with the formats that tables may have.
lmdb_options tables_environment();

/// Options for the tables of a group.
struct tables_options {
  lmdb_options environment = tables_environment();

  /// A flush rewrites each changed page, however few of its rows have changed.
  /// So changes are flushed only once they reach this many keys, ...
  size_t max_keys = 131'072;

  /// ... or this many bytes, ...
  size_t max_bytes = size_t{16} << 20;

  /// ... or this age.
  std::chrono::milliseconds max_age{1'000};

  /// Pause before a failed flush is tried again.
  std::chrono::milliseconds retry_pause{1'000};

  /// Flushes in a separate thread. Otherwise the callers of `apply`,
  /// `flush_due` and `flush_now` do it, for the simulator and tests.
  bool background = true;
};

/// The tables of one group, behind its log.
///
/// A change goes to the *active* overlay first. Once that is full or old, it is
/// *frozen* and written to LMDB as a whole, in one transaction that also
/// records its last entry, while changes go on in a new active overlay. So LMDB
/// always holds the state after exactly one entry, and a replay from there
/// repeats what was lost. Whatever is only in memory is also in the log.
///
/// One thread changes the tables (`apply`, `flush_due`, `flush_now`); any
/// thread reads. Owned by the owner of the group.
class tables {
public:
  // -- member types -----------------------------------------------------------

  using time_point = std::chrono::steady_clock::time_point;

  using apply_fun = std::function<void(table_view&)>;

  using read_fun = std::function<void(const table_view&, uint64_t)>;

  /// Returns the value that a row gets in a copy; `nullopt` keeps its own.
  using rewrite_fun = std::function<std::optional<std::string>(
    const table_view&, std::string_view table_name, lmdb_row)>;

  // -- constructors, destructors, and assignment operators --------------------

  /// Opens the tables in *dir*, creating them if needed.
  /// @returns `corrupt_store` if a newer program wrote them, `storage_failure`
  ///          if the disk fails.
  static result<std::unique_ptr<tables>>
  open(const std::filesystem::path& dir, const tables_options& options = {});

  /// Returns a stand-in for damaged tables that end at *end*: every read fails
  /// with *why*.
  static std::unique_ptr<tables> unusable(const std::filesystem::path& dir,
                                          error why, const log_base& end);

  tables(const tables&) = delete;

  tables& operator=(const tables&) = delete;

  /// Stops the flush thread. Unflushed changes stay in the log: call
  /// `flush_now` first for a quick next start.
  ~tables();

  // -- modifiers --------------------------------------------------------------

  /// Calls *fun* to change the tables. They are then at *end*, the last entry
  /// applied to them, with the members of the group there. One call may cover
  /// many entries of the log, and should: readers wait meanwhile.
  ///
  /// Waits for the flush thread if the active overlay is full and the previous
  /// one is still being flushed.
  /// @pre `end.position.index > applied()`
  /// @returns `storage_failure` if the overlay is full and cannot be flushed:
  ///          *fun* was not called, try again. `corrupt_store`, or any other
  ///          error from reading: *fun* was called, and the tables may be half
  ///          changed and accept nothing more; open them again. Do the same
  ///          if *fun* throws.
  result<> apply(const apply_fun& fun, const log_base& end);

  /// Starts to flush changes older than `max_age` at *now*. Call it several
  /// times in that span, even if nothing is applied.
  void flush_due(time_point now);

  /// Flushes everything and waits for it.
  /// @returns `storage_failure` if the disk fails; the changes are kept, and
  ///          flushed later.
  result<> flush_now();

  /// Writes what is on disk to the file *fd*, usable as `data.mdb` in a folder
  /// that `open` opens. From any thread; takes as long as the disk needs.
  /// @returns `storage_failure` if a disk fails; `corrupt_store` for damage.
  result<> copy_to(int fd);

  /// Like `copy_to`, but to a file without a name in *dir*, which has no trace
  /// of the values that *rewrite* replaces.
  result<unique_fd> copy_rows(const std::filesystem::path& dir,
                              const rewrite_fun& rewrite);

  /// Shrinks the file, and postpones flushes meanwhile as far as it can; from
  /// any thread.
  /// @returns False if one could not wait.
  result<bool> compact();

  /// Returns the file, for checks and upkeep.
  lmdb_env& environment() const noexcept;

  /// Returns the state time, which advances while this manager leads. Set by
  /// the thread that applies.
  state_clock& clock() noexcept {
    return clock_;
  }

  // -- properties -------------------------------------------------------------

  const state_clock& clock() const noexcept {
    return clock_;
  }

  /// Returns the last entry that was applied, and the members of the group
  /// there. Only for the thread that applies.
  const log_base& position() const;

  /// Returns the index of the last entry that was applied.
  uint64_t applied() const;

  /// Returns the index up to which the tables are on disk: the log may be
  /// trimmed up to it, and a replay starts after it.
  uint64_t durable_index() const noexcept;

  /// Returns the number of rows that a table has on disk; from any thread.
  /// @returns `storage_failure` if it cannot be read.
  result<uint64_t> rows_on_disk(table where) const;

  /// Returns the damage that has been found, except in chunks; from any thread.
  std::optional<error> damage() const;

  /// Returns the ids of the chunks of files whose bytes are damaged. No entry
  /// reads these, so the rest of the tables stays usable.
  std::vector<std::string> damaged_chunks() const;

  /// Returns why the last flush failed, or `nullopt` if it succeeded.
  std::optional<error> last_error() const;

  /// Calls *fun* with a view and the index that it shows; from any thread.
  /// Returns the result of *fun*, or the error that reading met. *fun* must be
  /// short, since `apply` waits meanwhile, and must not call other members.
  template <class F>
  auto read(F fun) const {
    using value = std::invoke_result_t<F&, const table_view&, uint64_t>;
    if constexpr (std::is_void_v<value>) {
      return read_view(std::ref(fun));
    } else {
      std::optional<value> got;
      auto done = read_view([&](const table_view& view, uint64_t index) {
        got.emplace(fun(view, index));
      });
      if (!done)
        return result<value>{std::move(done).as_failure()};
      return result<value>{std::move(*got)};
    }
  }

private:
  // -- member types -----------------------------------------------------------

  struct impl;

  // -- constructors, destructors, and assignment operators --------------------

  explicit tables(std::unique_ptr<impl> x);

  // -- properties -------------------------------------------------------------

  result<> read_view(const read_fun& fun) const;

  // -- member variables -------------------------------------------------------

  std::unique_ptr<impl> impl_;

  state_clock clock_;
};

} // namespace coppice
