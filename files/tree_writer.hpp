// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "files/file_scan.hpp"
#include "runtime/files/manifest.hpp"

#include <cstdint>
#include <string>
#include <vector>

// Uploads trees to the store. A stored tree is durable, and is kept for
// `files.grace` or for as long as a row refers to it.

namespace coppice {

class hash_cache;

struct stored_files {
  proto::StoredTree tree;
  /// Total size of the chunks that had to be uploaded.
  uint64_t sent_bytes = 0;

  /// The tree's entries, with their chunks.
  manifest entries{};
};

/// Reads files, and uploads the chunks that the store does not have.
/// @param hashes If set, a file is not read if its chunks are known and stored.
/// @returns `invalid_argument` if they are too large or cannot be read;
///          `conflict` if one has changed since it was scanned.
result<stored_files> store_files(const file_access& how,
                                 const std::vector<scanned_file>& xs,
                                 hash_cache* hashes = nullptr);

/// Like `store_files`, but stores no tree, so the paths may be in any order.
/// The chunks of a file do not depend on the other files.
/// @returns An entry for each of *xs*, with its chunks.
result<manifest> store_contents(const file_access& how,
                                const std::vector<scanned_file>& xs,
                                hash_cache* hashes);

/// Packs a few small files, with their tree, into one request; `nullopt` if
/// they are too many, too large or unreadable.
std::optional<proto::AttachFilesRequest>
pack_small_files(const std::vector<scanned_file>& xs);

/// Stores a manifest whose chunks are there already, and returns its id.
result<std::string> store_manifest(const file_access& how, const manifest& xs);

/// Replaces the items of *x* by a stored list.
result<> store_items(const file_access& how, proto::Split& x);

} // namespace coppice
