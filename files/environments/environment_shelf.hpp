// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// A worker's cache of environments, or of read-only inputs. Each entry is a
/// folder named by its hash. An entry is complete if it has the file `ready`,
/// and in use while a link in its folder `users` has a target, so both states
/// survive a crash. Thread-safe; blocks on the disk.
class environment_shelf {
public:
  struct limits {
    /// How long an unused entry is kept.
    std::chrono::milliseconds keep{};
    uint64_t max_bytes = 0;
    uint64_t reserve_bytes = 0;
    /// Whether `worker.user` needs to traverse the cache's parent folder.
    bool has_other_user = false;
  };

  /// A request for an entry, with the callbacks to build it.
  struct order {
    std::string hash;
    /// Folder of the attempt or instance. The entry is in use while it exists.
    std::filesystem::path user;
    /// Fills the folder "env" in a new folder, and may use "build" beside it.
    std::function<result<>(const std::filesystem::path&)> build;
    /// Called while another thread builds the entry; returns whether to keep
    /// waiting.
    std::function<bool()> wait = [] { return true; };
    /// A failed build is retried only for a higher attempt number, or if
    /// `is_requested_since` allows it.
    uint64_t attempt = 1;
    /// Returns whether the build was requested again after it failed at the
    /// given Unix time.
    std::function<bool(int64_t)> is_requested_since
      = [](int64_t) { return false; };
    /// Returns whether the folder of an earlier build can still be used.
    std::function<bool(const std::filesystem::path&)> is_current
      = [](const std::filesystem::path&) { return true; };
  };

  struct entry {
    std::string hash;
    /// What `obtain` returns.
    std::filesystem::path folder;
    uint64_t bytes = 0;
    /// When the entry was last used, Unix time in milliseconds.
    int64_t used_ms = 0;
    bool is_in_use = false;
  };

  /// Returns the path of a metadata file that is kept as long as the build in
  /// *folder*. Only the node can change that file.
  static std::filesystem::path record_of(const std::filesystem::path& folder);

  environment_shelf(std::filesystem::path dir, const limits& x)
    : dir_(std::move(dir)),
      limits_(x) {}

  /// Returns the folder of an environment, which it builds if need be.
  result<std::filesystem::path> obtain(const order& x);

  /// Makes the next `obtain` rebuild the entry. Current users keep the old
  /// build.
  /// @param folder What `obtain` has returned.
  void discard(const std::filesystem::path& folder);

  /// Returns the complete entries.
  std::vector<entry> list() const;

  /// Removes what is incomplete, and what is unused and beyond the limits.
  /// @param wanted_bytes Disk space that an attempt is waiting for.
  void prune(uint64_t wanted_bytes = 0);

  const std::filesystem::path& dir() const {
    return dir_;
  }

private:
  struct failure {
    error why;
    uint64_t attempt = 0;
    int64_t at_ms = 0;
  };

  result<> build(const order& x) const;

  /// @param only_discarded Keeps the current build.
  /// @returns False if it is in use.
  bool remove(const std::string& hash, bool only_discarded = false);

  const std::filesystem::path dir_;
  const limits limits_;
  std::mutex lock_;
  std::condition_variable changed_;
  /// Hashes of the entries that are being built or removed.
  std::set<std::string> busy_;
  std::map<std::string, failure> failures_;
};

} // namespace coppice
