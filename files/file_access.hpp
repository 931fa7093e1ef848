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

/// Sends requests to the cluster in order, a few at a time, and blocks until
/// each has a reply or an error.
using file_request_sender
  = std::function<std::vector<proto::Reply>(std::vector<proto::Request>)>;

/// How a client or node reaches the file store. All functions that take it
/// block, and resume where they stopped if they are retried after an error.
struct file_access {
  /// Sends requests to the managers and returns their replies.
  file_request_sender ask;
  /// The option `files.keys`. Without it, managers relay what is in buckets.
  std::filesystem::path keys{};
  /// Null except on workers.
  std::shared_ptr<chunk_cache> cache{};
  /// Whether the caller is a node. Only nodes may report damaged objects.
  bool is_node = false;
  std::function<bool()> is_cancelled = [] { return false; };
  /// Called with the bytes transferred so far and the total bytes.
  std::function<void(uint64_t, uint64_t)> on_progress
    = [](uint64_t, uint64_t) {};
  /// Called with a status text for users when a slow step begins.
  std::function<void(const std::string&)> on_stage = [](auto&) {};

  proto::Uploader uploader{};

  /// The option `files.store`, if that is a folder.
  std::string shared_folder{};

  /// The copies of read-only inputs. Null except on workers.
  std::shared_ptr<environment_shelf> readonly_inputs{};

  /// Whether to add what is fetched to the cache.
  bool fills_cache = true;
};

/// Sends requests, and waits for all replies.
/// @returns The first error reply, if there is one.
result<std::vector<proto::Reply>> ask_all(const file_access& how,
                                          std::vector<proto::Request> xs);

result<proto::Reply> send_one_request(const file_access& how, proto::Request x);

/// Returns whether an error is transient, so that a retry may succeed.
bool may_pass(const error& x);

} // namespace coppice
