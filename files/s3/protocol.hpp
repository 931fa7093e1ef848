// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "runtime/error.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Builds S3 requests and parses their responses. No I/O.

namespace coppice::s3 {

struct access_keys {
  std::string id;
  std::string secret;
  /// Only for temporary keys.
  std::string token;
  /// File with the CAs to trust instead of those of the system; may be empty.
  std::string ca_bundle{};
  /// The command that prints the first three, unless the file has them.
  std::string process{};
  /// Whether the bucket's name is a part of the endpoint's host name.
  bool is_virtual_host = false;
};

/// Reads a file in the format of AWS's credentials: the section that has the
/// name of the bucket, or else [default].
/// @returns `invalid_argument`, with a message that never quotes the file.
result<access_keys> parse_keys(std::string_view text, std::string_view bucket);

/// Parses s3://BUCKET, s3://BUCKET/PREFIX or /PATH.
result<proto::Bucket> parse_store(std::string_view text);

/// Formats a store in the syntax that `parse_store` accepts.
std::string describe_store(const proto::Bucket& x);

/// Parses http://HOST[:PORT] or https://HOST[:PORT].
result<std::string> parse_endpoint(std::string_view text);

/// Returns the URL of a bucket, with a slash at its end.
std::string url_of(const proto::Bucket& x, bool is_virtual_host = false);

/// Returns the prefix of all keys of the cluster that owns *x*.
std::string folder_of(const proto::Bucket& x);

std::string key_of(const proto::Bucket& bucket, const proto::FileObject& x);

/// Returns the id and ticket in a key; `nullopt` if it is not one of `key_of`.
std::optional<proto::FileObject> parse_key(const proto::Bucket& bucket,
                                           std::string_view key);

/// Returns the query that lists the keys of a bucket's owner.
/// @param next See `key_page`; empty for the first page.
/// @param within Lists only the keys that continue with this prefix.
std::string list_query(const proto::Bucket& x, std::string_view next,
                       std::string_view within = {});

struct key_page {
  std::vector<std::string> keys;
  /// Where the next page begins; empty if this is the last. A page may have no
  /// keys and still not be the last.
  std::string next;
};

result<key_page> parse_key_page(const std::string& xml);

/// Returns the header without which a bucket with Object Lock refuses a put.
/// @pre *hash* is the SHA-256 of the data in hexadecimal.
std::string checksum_header(std::string_view hash);

/// An answer that is not a success.
struct failure {
  /// Such as "NoSuchKey"; empty if it has none.
  std::string code;
  /// Message for users.
  std::string text;
  /// Whether the failure is transient, so that a retry may succeed.
  bool may_pass = false;
};

failure read_failure(long status, const std::string& body);

} // namespace coppice::s3
