// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "files/file_scan.hpp"
#include "runtime/files/manifest.hpp"

#include <cstdint>
#include <string>
#include <vector>

// Adds trees to the store. Each is durable afterwards, and stays for
// `files.grace`, or for as long as a row names it.

namespace coppice {

struct stored_files {
  proto::StoredTree tree;
  /// Size of the chunks that the store lacked.
  uint64_t sent_bytes = 0;

  /// The entries of the files that have several chunks.
  manifest large_files{};
};

/// Reads files, and sends what the store lacks.
/// @returns `invalid_argument` if they are too large or cannot be read;
///          `conflict` if one has changed since it was scanned.
result<stored_files> store_files(const file_access& how,
                                 const std::vector<scanned_file>& xs);

/// Returns the tree of a few small files with all its objects, for one request.
std::optional<proto::AttachFilesRequest>
pack_small_files(const std::vector<scanned_file>& xs);

/// Stores a manifest whose chunks are there already, and returns its id.
result<std::string> store_manifest(const file_access& how, const manifest& xs);

/// Replaces the items of *x* by a stored list.
result<> store_items(const file_access& how, proto::Split& x);

} // namespace coppice
