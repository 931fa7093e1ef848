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

/// Looks after the files of a manager's groups, in a thread of its own: adds
/// missing checksums, checks all data in small steps, and shrinks files that
/// are mostly free. Each file records its own damage. Thread-safe.
class scrubber {
public:
  /// @param least_rest Shortest pause between two steps. A longer step makes it
  ///                   longer, so that this takes 0.5 % of the time at most.
  explicit scrubber(std::chrono::milliseconds least_rest
                    = std::chrono::seconds{5});

  scrubber(const scrubber&) = delete;

  scrubber& operator=(const scrubber&) = delete;

  /// Waits for the end of the current step.
  ~scrubber();

  /// Looks after these files for as long as others hold them, instead of the
  /// earlier ones of *group*.
  void watch(const std::string& group, std::weak_ptr<lmdb_log_store> log,
             std::weak_ptr<tables> store);

  /// Begins a pass over everything, without pauses, unless it has done so for
  /// this *number* before. 0 withdraws the request.
  void check_all(uint64_t number);

  /// Returns the number of the last `check_all` if that has found no damage.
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

  /// Returns whether all of *groups* are whole.
  bool pass(const group_map& groups) const;

  bool is_whole(lmdb_env& file) const;

  const std::chrono::milliseconds least_rest_;

  std::atomic<bool> is_stopping_ = false;

  std::atomic<uint64_t> checked_ = 0;

  /// Where the slow pass goes on, by folder. Only for the thread.
  std::map<std::string, check_position> positions_;

  std::mutex lock_;

  std::condition_variable wake_;

  // Guarded by `lock_`.

  group_map groups_;

  uint64_t asked_ = 0;

  std::thread thread_;
};

} // namespace coppice
