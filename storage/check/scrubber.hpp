// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/consensus/lmdb_log_store.hpp"
#include "storage/tables/tables.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace coppice {

/// Maintains the files of a manager's groups in a background thread: adds
/// missing checksums, checks all data in small steps, and compacts files that
/// are mostly empty. Damage is recorded in each file's `lmdb_damage`.
/// Thread-safe.
class scrubber {
public:
  /// @param min_step_delay Minimum delay between two steps. The delay grows
  ///                       with a step's duration, so that scrubbing takes at
  ///                       most 0.5 % of the time.
  explicit scrubber(std::chrono::milliseconds min_step_delay
                    = std::chrono::seconds{5});

  scrubber(const scrubber&) = delete;

  scrubber& operator=(const scrubber&) = delete;

  /// Waits for the end of the current step.
  ~scrubber();

  /// Scrubs these files for as long as they are in use elsewhere. They replace
  /// the earlier files of *group*.
  void watch(const std::string& group, std::weak_ptr<lmdb_log_store> log,
             std::weak_ptr<tables> store);

  /// Requests a check of all files at full speed, unless one was already
  /// requested with this *number*. 0 withdraws the request.
  void check_all(uint64_t number);

  /// Returns the number of the last `check_all` that found no damage.
  uint64_t checked() const noexcept {
    return checked_;
  }

private:
  struct watched {
    std::weak_ptr<lmdb_log_store> log;
    std::weak_ptr<tables> store;
  };

  using group_map = std::map<std::string, watched>;

  void run();

  /// Takes one step in each file.
  /// @returns Whether rows are waiting for checksums.
  bool step(const group_map& groups);

  /// Checks all files of *groups* completely, and returns whether they are
  /// intact.
  bool pass(const group_map& groups) const;

  /// Checks all of *file*, and returns whether it is intact and still exists.
  bool is_whole(lmdb_env& file) const;

  const std::chrono::milliseconds min_step_delay_;

  std::atomic<bool> is_stopping_ = false;

  std::atomic<uint64_t> checked_ = 0;

  /// Where the background check continues, by folder. Only `thread_` uses this.
  std::map<std::string, check_position> positions_;

  std::mutex lock_;

  std::condition_variable wake_;

  // Guarded by `lock_`.

  group_map groups_;

  /// The number passed to the last `check_all`.
  uint64_t asked_ = 0;

  std::thread thread_;
};

} // namespace coppice
