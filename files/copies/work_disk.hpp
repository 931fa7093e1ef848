// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunk_cache.hpp"
#include "files/copies/copy_checks.hpp"
#include "files/copies/spare_inputs.hpp"
#include "files/environments/environment_shelf.hpp"

namespace coppice {

/// Reserves space on a worker's disk for the inputs of its attempts, which are
/// identified by their folders. Thread-safe; blocks on the disk.
class work_disk {
public:
  struct limits {
    /// The option `storage.reserve`.
    uint64_t reserve_bytes = 0;
    /// Whether one attempt at a time may use the reserve.
    bool may_use_reserve = false;
    size_t spare_folders = 0;
  };

  work_disk(const std::filesystem::path& dir, const limits& x,
            std::shared_ptr<chunk_cache> cache,
            std::shared_ptr<environment_shelf> readonly_inputs = nullptr);

  /// Reserves disk space for files that are about to be written. Does nothing
  /// if the attempt already has a claim.
  /// @returns `overloaded` if there is not enough space.
  result<> claim(const std::filesystem::path& attempt, const manifest& files);

  /// Ends the claim of an attempt, because its files are written.
  void settle(const std::filesystem::path& attempt);

  /// Forgets an attempt that has ended.
  void release(const std::filesystem::path& attempt);

  /// Removes spare folders, read-only inputs and cached chunks that are old or
  /// whose space is needed.
  /// @returns The smallest size that a waiting attempt needs; 0 if none waits.
  uint64_t tend();

  /// Removes the same until *bytes* are free above the reserve.
  void clear_caches(uint64_t bytes);

  const std::filesystem::path& dir() const {
    return dir_;
  }

  uint64_t reserve_bytes() const {
    return limits_.reserve_bytes;
  }

  std::shared_ptr<recent_files> recent() const {
    return cache_->recent;
  }

  chunk_cache* cache() const {
    return cache_.get();
  }

  spare_inputs spares;

  copy_checks checks;

private:
  /// Returns the smallest size that a waiting attempt needs; 0 if none waits.
  uint64_t min_refused_bytes();

  /// Tries to free *more* bytes beyond the claims and the reserve, and returns
  /// the free disk space.
  uint64_t make_room(uint64_t more);

  const std::filesystem::path dir_;
  const limits limits_;
  const std::shared_ptr<chunk_cache> cache_;
  const std::shared_ptr<environment_shelf> readonly_inputs_;
  std::mutex lock_;
  /// Bytes of disk space that each attempt has claimed.
  std::map<std::string, uint64_t> claims_;
  /// Sum of `claims_`.
  std::atomic<uint64_t> claimed_ = 0;
  /// Bytes needed by each attempt whose claim was refused.
  std::map<std::string, uint64_t> refused_;
  /// The attempt that uses the reserve; empty if none does.
  std::string borrower_;
};

} // namespace coppice
