// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/chunk_cache.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>

#include <chrono>
#include <system_error>
#include <utility>

namespace coppice {

chunk_cache::chunk_cache(std::filesystem::path dir, uint64_t max_bytes)
  : dir_(std::move(dir)),
    max_bytes_(max_bytes) {
  // nop
}

std::optional<std::string> chunk_cache::get(const std::string& id) {
  if (!touch(id))
    return std::nullopt;
  if (auto data = read_file(dir_ / id); data && is_intact(id, data.value()))
    return std::move(data.value());
  std::lock_guard guard{lock_};
  erase(id);
  return std::nullopt;
}

void chunk_cache::put(const std::string& id, std::string_view data) {
  if (!is_object_id(id) || touch(id) || !evict_until_free(floor_ + data.size()))
    return;
  auto path = dir_ / id;
  unique_fd file{
    ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
  auto is_written = file && write_all(file.get(), 0, data, path);
  std::lock_guard guard{lock_};
  add(id, data.size());
  if (!is_written)
    erase(id);
}

bool chunk_cache::evict_until_free(uint64_t bytes) {
  auto free = free_bytes_in(dir_);
  if (free >= bytes)
    return true;
  std::lock_guard guard{lock_};
  load();
  while (free < bytes && !order_.empty()) {
    free += order_.front().bytes;
    erase(std::string{order_.front().id});
  }
  return free >= bytes;
}

chunk_cache::download::~download() {
  const std::lock_guard guard{cache_.lock_};
  for (auto& id : ids_)
    cache_.downloading_.erase(id);
  cache_.download_ended_.notify_all();
}

bool chunk_cache::download::claim(const std::string& id) {
  const std::lock_guard guard{cache_.lock_};
  auto is_new = cache_.downloading_.insert(id).second;
  if (is_new)
    ids_.push_back(id);
  return is_new;
}

void chunk_cache::await_download(const std::string& id,
                                 const std::function<bool()>& is_cancelled) {
  std::unique_lock guard{lock_};
  while (downloading_.contains(id) && !is_cancelled())
    download_ended_.wait_for(guard, std::chrono::milliseconds{50});
}

std::shared_ptr<const manifest>
chunk_cache::find_manifest(const std::string& tree) {
  std::lock_guard guard{lock_};
  auto found = manifests_.find(tree);
  return found == manifests_.end() ? nullptr : found->second;
}

void chunk_cache::put_manifest(const std::string& tree,
                               std::shared_ptr<const manifest> x) {
  std::lock_guard guard{lock_};
  if (entries_ > 2 * manifest_batch_entries) {
    manifests_.clear();
    entries_ = 0;
  }
  auto size = x->size() + 1;
  if (manifests_.emplace(tree, std::move(x)).second)
    entries_ += size;
}

bool chunk_cache::touch(const std::string& id) {
  std::lock_guard guard{lock_};
  load();
  auto place = position_by_id_.find(id);
  if (place != position_by_id_.end())
    order_.splice(order_.end(), order_, place->second);
  return place != position_by_id_.end();
}

void chunk_cache::load() {
  if (std::exchange(is_loaded_, true))
    return;
  std::error_code err;
  std::filesystem::create_directories(dir_, err);
  for (std::filesystem::directory_iterator i{dir_, err}, end; !err && i != end;
       i.increment(err)) {
    std::error_code unreadable;
    if (auto size = i->file_size(unreadable); !unreadable)
      add(i->path().filename().string(), size);
  }
}

void chunk_cache::add(const std::string& id, uint64_t size) {
  if (position_by_id_.contains(id))
    return;
  auto blocks = (size + disk_block_bytes - 1) / disk_block_bytes;
  position_by_id_[id]
    = order_.insert(order_.end(), {id, blocks * disk_block_bytes});
  bytes_ += order_.back().bytes;
  while (bytes_ > max_bytes_)
    erase(std::string{order_.front().id});
}

void chunk_cache::erase(const std::string& id) {
  auto place = position_by_id_.extract(id);
  if (!place)
    return;
  std::error_code ignored;
  std::filesystem::remove(dir_ / id, ignored);
  bytes_ -= place.mapped()->bytes;
  order_.erase(place.mapped());
}

} // namespace coppice
