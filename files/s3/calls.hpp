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
  /// To put, with its SHA-256 in hexadecimal, which S3 checks.
  std::string_view data{};
  std::string_view hash{};
  /// To get a part: "FIRST-LAST".
  std::string range{};
  std::string answer{};
  /// S3 has no such key, which is no error.
  bool is_missing = false;
  /// The same bucket at the address that it had, for a key that the new one
  /// lacks.
  std::optional<proto::Bucket> former{};
};

/// Reads the keys for a bucket from the file `files.keys`.
result<access_keys> read_keys(const std::filesystem::path& file,
                              std::string_view bucket);

/// Makes the calls, four at a time. Repeats for a few seconds what may pass.
/// Blocks; thread-safe.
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

/// Creates the owner's place in a shared folder; S3 needs none. Nothing else
/// does, so a node where the file system is not mounted writes nothing.
result<> create_store(const proto::Bucket& x);

/// Returns whether an error is one of these calls, and not of the cluster.
inline bool is_of_bucket(const error& x) {
  return x.message.starts_with("S3 ") || x.message.starts_with("files.keys")
         || x.message.starts_with("files.store: ");
}

} // namespace coppice::s3
