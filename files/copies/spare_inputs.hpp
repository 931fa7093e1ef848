// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/copies/input_copy.hpp"

#include <condition_variable>
#include <list>
#include <mutex>
#include <optional>

namespace coppice {

/// Hands the working folders of attempts that have succeeded to later ones of
/// their product. Each folder is known by its path. Thread-safe; blocks on the
/// disk.
class spare_inputs {
public:
  using clock = std::chrono::steady_clock;

  struct folder {
    /// Stands for the product and the uid that may reuse it.
    uint64_t user = 0;
    input_copy copy;
    /// How long it took to fill.
    clock::duration cost{};
    std::filesystem::path path{};
    /// Since when no process uses it.
    std::optional<clock::time_point> idle_since{};
  };

  /// @param dir For the folders between two attempts, on the same file system.
  spare_inputs(std::filesystem::path dir, size_t most)
    : dir_(std::move(dir)),
      most_(most) {}

  /// Moves a cleaned folder with most of *wanted* to *to*, if there is one.
  /// Waits for one that is expected, until waiting has cost as much as filling
  /// another.
  folder take(uint64_t user, const manifest_ptr& wanted,
              const std::filesystem::path& to);

  /// Records a folder in which a command is about to start.
  void lend(folder x);

  /// Records that its command has succeeded, and that all processes are gone.
  void expect(const std::filesystem::path& path);

  /// Takes a folder away from its attempt if it was expected.
  /// @param is_free False only forgets it.
  void take_back(const std::filesystem::path& path, bool is_free);

  /// Removes those that have been idle for *age*, or are too many.
  void prune(clock::duration age);

private:
  std::optional<folder> find(uint64_t user, const manifest_ptr& wanted);

  /// Removes what an earlier start has left, once.
  /// @returns Whether the file system is fit.
  bool open();

  const std::filesystem::path dir_;
  const size_t most_;
  std::once_flag opened_;
  bool is_fit_ = false;
  std::mutex lock_;
  std::condition_variable returned_;
  std::map<std::string, folder> lent_;
  /// The latest first.
  std::list<folder> spare_;
  uint64_t last_number_ = 0;
  /// Since the last new folder.
  clock::duration waited_{};
};

} // namespace coppice
