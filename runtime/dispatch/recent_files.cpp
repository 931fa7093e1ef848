// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/recent_files.hpp"

namespace coppice {

void recent_files::add(std::string_view id, uint64_t bytes) {
  if (bytes < min_listed_bytes)
    return;
  auto key = key_of_files(id);
  std::lock_guard guard{lock_};
  auto known = std::erase_if(trees_, [&](auto& x) { return x.first == key; });
  trees_.emplace_back(key, bytes);
  if (trees_.size() > max_listed_trees)
    trees_.pop_front();
  if (known == 0)
    ++version_;
}

void recent_files::remove(std::string_view id) {
  auto key = key_of_files(id);
  std::lock_guard guard{lock_};
  version_ += std::erase_if(trees_, [&](auto& x) { return x.first == key; });
}

proto::CachedFiles recent_files::list() const {
  proto::CachedFiles out;
  std::lock_guard guard{lock_};
  for (auto [key, bytes] : trees_)
    (*out.mutable_bytes())[key] = bytes;
  return out;
}

} // namespace coppice
