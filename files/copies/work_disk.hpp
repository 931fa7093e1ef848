// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunk_cache.hpp"
#include "files/copies/spare_inputs.hpp"
#include "files/environments/environment_shelf.hpp"

namespace coppice {

/// Shares out the room on a worker's disk among the inputs of its attempts,
/// each of which is known by its folder. Thread-safe; blocks on the disk.
class work_disk {
public:
  struct limits {
    /// The option `storage.reserve`.
    uint64_t reserve_bytes = 0;
    /// Whether one attempt at a time may use that.
    bool lends_reserve = false;
    size_t spare_folders = 0;
  };

  work_disk(const std::filesystem::path& dir, const limits& x,
            std::shared_ptr<chunk_cache> cache,
            std::shared_ptr<environment_shelf> readonly_inputs = nullptr);

  /// Makes room for files that are about to be written, unless the attempt has
  /// a claim.
  /// @returns `overloaded` if there is too little.
  result<> claim(const std::filesystem::path& attempt, const manifest& files);

  /// Ends the claim of an attempt, because its files are written.
  void settle(const std::filesystem::path& attempt);

  /// Forgets an attempt that has ended.
  void release(const std::filesystem::path& attempt);

  /// Removes spare folders, read-only inputs and cached chunks that are old or
  /// in the way.
  /// @returns The least that a waiting attempt asks for; 0 if none waits.
  uint64_t tend();

  std::shared_ptr<recent_files> recent() const {
    return cache_->recent;
  }

  chunk_cache* cache() const {
    return cache_.get();
  }

  spare_inputs spares;

private:
  /// Returns the least that a waiting attempt asks for; 0 if none waits.
  uint64_t least_wanted();

  /// Returns the free bytes, after making room for *more* above claims and
  /// reserve.
  uint64_t make_room(uint64_t more);

  const std::filesystem::path dir_;
  const limits limits_;
  const std::shared_ptr<chunk_cache> cache_;
  const std::shared_ptr<environment_shelf> readonly_inputs_;
  std::mutex lock_;
  std::map<std::string, uint64_t> claims_;
  /// Their sum.
  std::atomic<uint64_t> claimed_ = 0;
  std::map<std::string, uint64_t> refused_;
  /// The attempt that uses the reserve; empty if none does.
  std::string borrower_;
};

} // namespace coppice
