// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/tree_reader.hpp"
#include "runtime/dispatch/recent_files.hpp"
#include "runtime/files/manifest.hpp"

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Disk space that even the smallest file occupies on most file systems.
inline constexpr uint64_t disk_block_bytes = 4'096;

/// Returns about how much disk space *xs* take.
inline uint64_t disk_bytes_of(const manifest& xs) {
  return measure(xs).bytes() + xs.size() * disk_block_bytes;
}

/// A worker's on-disk LRU cache of the objects that it has downloaded or
/// uploaded. Losing an entry only costs time, so no function reports errors.
/// Thread-safe.
class chunk_cache {
public:
  /// Marks objects as being downloaded by this thread, so that the pieces of a
  /// job share one transfer.
  class download {
  public:
    explicit download(chunk_cache& cache) : cache_(cache) {}

    download(const download&) = delete;

    download& operator=(const download&) = delete;

    ~download();

    /// @returns False if another thread is downloading the object.
    bool claim(const std::string& id);

  private:
    chunk_cache& cache_;
    std::vector<std::string> ids_;
  };

  /// Does not access the disk until the cache is first used.
  chunk_cache(std::filesystem::path dir, uint64_t max_bytes);

  /// Returns the data of an object, if the cache has it intact.
  std::optional<std::string> get(const std::string& id);

  void put(const std::string& id, std::string_view data);

  uint64_t max_bytes() const {
    return max_bytes_;
  }

  /// Sets the free disk space below which no objects are added.
  void keep_free(uint64_t bytes) {
    floor_ = bytes;
  }

  /// Evicts objects until the disk has *bytes* free.
  /// @returns Whether that much space is free.
  bool evict_until_free(uint64_t bytes);

  /// Waits until no thread is downloading an object, or the caller is
  /// cancelled.
  /// @pre The caller has no `download`.
  void await_download(const std::string& id,
                      const std::function<bool()>& is_cancelled);

  /// Returns the manifest of a tree if it is cached in memory, otherwise null.
  std::shared_ptr<const manifest> find_manifest(const std::string& tree);

  void put_manifest(const std::string& tree, std::shared_ptr<const manifest> x);

  /// Records that all chunks of a tree have been added to the cache.
  /// @param id See `recent_files::add`.
  void add_tree(std::string_view id, uint64_t bytes) {
    if (bytes <= max_bytes_)
      recent->add(id, bytes);
  }

  /// The recently cached trees, which the worker reports to the scheduler.
  const std::shared_ptr<recent_files> recent = std::make_shared<recent_files>();

  /// Keeps the pages in which pieces find their items and files.
  tree_reader trees;

private:
  /// Marks an object as most recently used.
  /// @returns Whether the cache has it.
  bool touch(const std::string& id);

  struct entry {
    std::string id;
    uint64_t bytes = 0;
  };

  /// On first use, indexes the files that earlier runs of the node cached.
  void load();

  void add(const std::string& id, uint64_t size);

  void erase(const std::string& id);

  const std::filesystem::path dir_;

  const uint64_t max_bytes_;
  /// Free disk space that new objects must leave; see `keep_free`.
  std::atomic<uint64_t> floor_ = 0;

  std::condition_variable download_ended_;

  /// Guards the members below.
  std::mutex lock_;

  bool is_loaded_ = false;

  std::set<std::string> downloading_;

  /// Least recently used first.
  std::list<entry> order_;

  std::map<std::string, std::list<entry>::iterator> position_by_id_;

  uint64_t bytes_ = 0;

  std::map<std::string, std::shared_ptr<const manifest>> manifests_;

  /// Total number of entries in `manifests_`.
  size_t entries_ = 0;
};

} // namespace coppice
