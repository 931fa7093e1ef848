// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/command.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/formats.hpp"
#include "storage/tables/table_view.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

// What leaders do with requests about files.

namespace coppice {

/// The options `files.*` of the manager that leads the group "files".
struct file_policy {
  uint64_t max_tree_bytes = uint64_t{256} << 20;
  uint64_t max_own_bytes = uint64_t{10} << 30;
  std::chrono::milliseconds grace{600'000};
  /// Where new chunks belong, if not with the managers.
  std::optional<proto::Bucket> bucket{};

  /// Format of the tables.
  uint32_t format = files_format;

  /// Whether managers keep large chunks as files.
  bool has_chunk_files = false;

  bool takes_parts() const {
    return has_chunk_files && !bucket;
  }
};

/// The options `files.max_size` and `files.max_total`; absent: "auto".
struct file_limits {
  std::optional<uint64_t> max_size;

  std::optional<uint64_t> max_total;
};

/// Gives *x* its limits.
/// @param disk_bytes Size of the smallest disk of a manager.
void set_limits(file_policy& x, const file_limits& given, uint64_t disk_bytes);

/// Returns whether *x* needs a command.
bool changes_files(const proto::Request& x);

/// Returns the command for a request that changes files.
/// @returns `invalid_argument` if an object is too large, or not what its id
///          says.
result<proto::Command> command_for_files(proto::Request x,
                                         const file_policy& policy);

/// Takes the data of large chunks out of *x*, and returns the request that
/// makes files of them; `nullopt` if there are none.
/// @param ticket_ms The state time.
std::optional<proto::ChunksRequest>
take_chunk_files(proto::StoreFilesCommand& x, uint64_t upload,
                 int64_t ticket_ms);

/// Adds the answer to that request to *x*, which can then be proposed.
void add_chunk_files(const proto::ChunksReply& written,
                     proto::StoreFilesCommand& x);

/// Returns the reply to a request whose command has had this outcome.
/// @param is_checkpoint See `Uploader`.
result<proto::Reply> reply_for_files(const proto::Outcome& x,
                                     const file_policy& policy,
                                     bool is_checkpoint = false);

/// Returns a warning if the managers have 80 % of their limit; else nothing.
std::string warn_of_full_store(uint64_t own_bytes, const file_policy& policy);

/// Answers a request that changes nothing.
result<proto::Reply> query_files(const table_view& view,
                                 const proto::Request& x);

} // namespace coppice
