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

/// The environments of a worker, or its read-only inputs, each in a folder with
/// its hash as the name. One is complete if it has the file `ready`, and in use
/// while a link in its folder `users` leads somewhere. So both facts survive a
/// crash. Thread-safe; blocks on the disk.
class environment_shelf {
public:
  struct limits {
    std::chrono::milliseconds keep{};
    uint64_t max_bytes = 0;
    uint64_t reserve_bytes = 0;
    /// The folder above the shelf must let `worker.user` pass.
    bool has_other_user = false;
  };

  struct order {
    std::string hash;
    /// The folder of an attempt or instance, which is there while it runs.
    std::filesystem::path user;
    /// Fills the folder "env" in a new folder, and may use "build" beside it.
    std::function<result<>(const std::filesystem::path&)> build;
    /// Called while another builds it; returns whether to go on waiting.
    std::function<bool()> wait = [] { return true; };
    /// A build that has failed is repeated only for a higher attempt, ...
    uint64_t attempt = 1;
    /// ... or if this is true for the Unix time of its end.
    std::function<bool(int64_t)> is_asked_since = [](int64_t) { return false; };
    /// Returns whether the folder of an earlier build can still be used.
    std::function<bool(const std::filesystem::path&)> is_current
      = [](const std::filesystem::path&) { return true; };
  };

  struct entry {
    std::string hash;
    /// What `obtain` returns.
    std::filesystem::path folder;
    uint64_t bytes = 0;
    /// Unix time.
    int64_t used_ms = 0;
    bool is_in_use = false;
  };

  /// Returns a file that is kept as long as the current build in *folder*. Only
  /// the node can change it.
  static std::filesystem::path record_of(const std::filesystem::path& folder);

  environment_shelf(std::filesystem::path dir, const limits& x)
    : dir_(std::move(dir)),
      limits_(x) {}

  /// Returns the folder of an environment, which it builds if need be.
  result<std::filesystem::path> obtain(const order& x);

  /// Has the next `obtain` build anew. Those who use the old one keep it.
  /// @param folder What `obtain` has returned.
  void discard(const std::filesystem::path& folder);

  /// Returns those that are complete.
  std::vector<entry> list() const;

  /// Removes what is incomplete, and what is unused and beyond the limits.
  /// @param wanted_bytes Room that an attempt is waiting for.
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
  /// Those that are being built or removed.
  std::set<std::string> busy_;
  std::map<std::string, failure> failures_;
};

} // namespace coppice
