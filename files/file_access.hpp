// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <vector>

namespace coppice {

class chunk_cache;
class environment_shelf;

/// Asks the cluster, a few requests at a time and in order, and blocks until it
/// has a reply or a refusal for each.
using file_asker
  = std::function<std::vector<proto::Reply>(std::vector<proto::Request>)>;

/// How a client or a node reaches the store of files. All functions that take
/// it block, and may be repeated after an error: they go on where they were.
struct file_access {
  file_asker ask;
  /// The option `files.keys`. Without it, managers relay what is in buckets.
  std::filesystem::path keys{};
  /// Null except on workers.
  std::shared_ptr<chunk_cache> cache{};
  /// Only nodes may say that an object is damaged.
  bool is_node = false;
  std::function<bool()> is_cancelled = [] { return false; };
  /// Called with the bytes that are done, and all bytes.
  std::function<void(uint64_t, uint64_t)> on_progress
    = [](uint64_t, uint64_t) {};
  /// Called with a clause for users when something slow begins.
  std::function<void(const std::string&)> on_stage = [](auto&) {};

  proto::Uploader uploader{};

  /// The option `files.store`, if that is a folder.
  std::string shared_folder{};

  /// The copies of read-only inputs. Null except on workers.
  std::shared_ptr<environment_shelf> readonly_inputs{};

  /// Whether to add what is fetched to the cache.
  bool fills_cache = true;
};

/// @returns The first refusal, if there is one.
result<std::vector<proto::Reply>> ask_all(const file_access& how,
                                          std::vector<proto::Request> xs);

result<proto::Reply> ask_one(const file_access& how, proto::Request x);

/// Returns whether the same transfer may succeed later.
bool may_pass(const error& x);

} // namespace coppice
