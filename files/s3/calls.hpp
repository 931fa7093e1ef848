// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/s3/protocol.hpp"
#include "proto/files.pb.h"
#include "runtime/error.hpp"

#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice::s3 {

/// A request to a bucket, which may be a shared folder, and its answer.
struct call {
  enum class verb { get, put, remove };

  verb what = verb::get;
  proto::Bucket bucket{};
  /// A key, or a query.
  std::string target{};
  /// For a put: the data, and its SHA-256 in hexadecimal, which S3 checks.
  std::string_view data{};
  std::string_view hash{};
  /// For a partial get: the byte range, as "FIRST-LAST".
  std::string range{};
  std::string answer{};
  /// Set if S3 has no such key. That is not an error.
  bool is_missing = false;
  /// The bucket's previous address, which is tried if the current address does
  /// not have the key.
  std::optional<proto::Bucket> former{};
};

/// Reads the keys for a bucket from the file `files.keys`.
result<access_keys> read_keys(const std::filesystem::path& file,
                              std::string_view bucket);

/// Runs the calls, many at a time, and retries transient failures for a few
/// seconds. Blocks; thread-safe.
/// @param keys_file Read each time, since temporary keys are replaced.
/// @returns `unreachable` with S3's reason.
result<> run_calls(std::vector<call>& xs,
                   const std::filesystem::path& keys_file,
                   const std::function<bool()>& is_cancelled);

/// Returns a page of `list_query`.
result<key_page> list_keys(const proto::Bucket& bucket,
                           const std::string& token, std::string_view within,
                           const std::filesystem::path& keys_file,
                           const std::function<bool()>& is_cancelled);

/// Creates the cluster's subfolder in a shared folder; does nothing for S3. No
/// other function creates it, so a node that has not mounted the file system
/// writes nothing.
result<> create_store(const proto::Bucket& x);

/// Returns whether an error came from a bucket rather than from the cluster.
inline bool is_bucket_error(const error& x) {
  return x.cause == error_cause::bucket;
}

} // namespace coppice::s3
