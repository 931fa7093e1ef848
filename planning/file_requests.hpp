// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/command.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

// How leaders handle requests to the file store.

namespace coppice {

/// The options `files.*` of the manager that leads the group "files".
struct file_policy {
  /// Maximum size of one tree (`files.max_size`).
  uint64_t max_tree_bytes = uint64_t{256} << 20;
  /// Maximum size of all objects on the managers (`files.max_total`).
  uint64_t max_own_bytes = uint64_t{10} << 30;
  /// How long unused objects are kept (`files.grace`).
  std::chrono::milliseconds grace{600'000};
  /// Where new chunks are stored; absent: on the managers.
  std::optional<proto::Bucket> bucket{};

  /// Whether managers keep large chunks as files, and so take them in parts.
  bool has_chunk_files = false;

  /// Limits no upload, but how long results are kept; see `space_to_free`.
  uint64_t bucket_budget_bytes = uint64_t{1} << 40;
};

/// The options `files.max_size` and `files.max_total`; absent: "auto".
struct file_limits {
  std::optional<uint64_t> max_size;

  std::optional<uint64_t> max_total;
};

/// Sets the size limits of *x*, and computes those that are "auto".
/// @param disk_bytes Size of the smallest disk of a manager.
void set_limits(file_policy& x, const file_limits& given, uint64_t disk_bytes);

/// Returns whether *x* modifies the store, and so must go through the log.
bool changes_files(const proto::Request& x);

/// Returns the command for a request that changes files.
/// @returns `invalid_argument` if an object is too large, or does not match the
///          hash in its id.
result<proto::Command> command_for_files(proto::Request x,
                                         const file_policy& policy);

/// Moves the data of large chunks out of *x* into a request that writes them to
/// chunk files. Returns `nullopt` if *x* has no large chunks.
/// @param ticket_ms The state time.
std::optional<proto::ChunksRequest>
take_chunk_files(proto::StoreFilesCommand& x, uint64_t upload,
                 int64_t ticket_ms);

/// Adds the chunks that the request from `take_chunk_files` has written to *x*,
/// which can then be proposed.
void add_chunk_files(const proto::ChunksReply& written,
                     proto::StoreFilesCommand& x);

/// Returns the reply to a request whose command has had this outcome.
/// @param is_checkpoint See `Uploader`.
result<proto::Reply> reply_for_files(const proto::Outcome& x,
                                     const file_policy& policy,
                                     bool is_checkpoint = false);

/// Returns a warning if the store on the managers has reached 80 % of its
/// limit; otherwise an empty string.
std::string warn_of_full_store(uint64_t own_bytes, const file_policy& policy);

/// Answers a request that changes nothing.
result<proto::Reply> query_files(const table_view& view,
                                 const proto::Request& x);

} // namespace coppice
