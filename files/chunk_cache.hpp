// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/recent_files.hpp"
#include "runtime/files/manifest.hpp"

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

/// What even the smallest file takes on most disks.
inline constexpr uint64_t disk_block_bytes = 4'096;

/// The objects that a worker has fetched or stored last. Losing any of it costs
/// only time, so it has no errors. Thread-safe.
class chunk_cache {
public:
  using turn = std::unique_lock<std::timed_mutex>;

  /// Touches the disk only when it is first used.
  chunk_cache(std::filesystem::path dir, uint64_t max_bytes);

  /// Returns the data of an object, if the cache has it intact.
  std::optional<std::string> get(const std::string& id);

  void put(const std::string& id, std::string_view data);

  uint64_t max_bytes() const {
    return max_bytes_;
  }

  /// Sets how much of its disk new objects must leave free.
  void keep_free(uint64_t bytes) {
    floor_ = bytes;
  }

  /// Drops objects until that much of its disk is free.
  /// @returns Whether it is.
  bool give_way(uint64_t bytes);

  /// Waits until no other thread fetches, so that the pieces of a job share one
  /// transfer. Returns no turn if the caller is cancelled first.
  turn await_turn(const std::function<bool()>& is_cancelled);

  /// Returns the manifest of a tree; null unless it was used lately.
  std::shared_ptr<const manifest> find_manifest(const std::string& tree);

  void put_manifest(const std::string& tree, std::shared_ptr<const manifest> x);

  /// Records that all chunks of a tree have passed through it.
  /// @param id See `recent_files::add`.
  void add_tree(std::string_view id, uint64_t bytes) {
    if (bytes <= max_bytes_)
      recent->add(id, bytes);
  }

  /// What the worker tells the scheduler.
  const std::shared_ptr<recent_files> recent = std::make_shared<recent_files>();

private:
  /// Marks an object as used last.
  /// @returns Whether the cache has it.
  bool touch(const std::string& id);

  struct entry {
    std::string id;
    uint64_t bytes = 0;
  };

  /// Reads what earlier starts of the node have left, once.
  void load();

  void add(const std::string& id, uint64_t size);

  void erase(const std::string& id);

  const std::filesystem::path dir_;

  const uint64_t max_bytes_;
  std::atomic<uint64_t> floor_ = 0;

  std::timed_mutex fetching_;

  /// Guards all that follows.
  std::mutex lock_;

  bool is_loaded_ = false;

  /// Least recently used first.
  std::list<entry> order_;

  std::map<std::string, std::list<entry>::iterator> places_;

  uint64_t bytes_ = 0;

  std::map<std::string, std::shared_ptr<const manifest>> manifests_;

  /// Their entries.
  size_t entries_ = 0;
};

} // namespace coppice
