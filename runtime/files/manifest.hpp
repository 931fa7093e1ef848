// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "runtime/error.hpp"

#include <google/protobuf/repeated_field.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// The files, folders and links of a tree, ordered by path.
using manifest = std::vector<proto::FileEntry>;

/// Maximum number of entries in a manifest.
inline constexpr size_t max_manifest_entries = 2'000'000;

/// Maximum entries held in memory by code that can work in batches.
inline constexpr size_t manifest_batch_entries = 200'000;

/// Returns the error for more entries than a manifest may have.
error too_many_files();

/// Returns whether the path of *x* stays inside, and its size fits its chunks.
bool is_valid_entry(const proto::FileEntry& x);

/// Sorts *xs* by path. Of entries with the same path, keeps the last.
void sort_manifest(manifest& xs);

/// Returns the entry with this path; null if there is none.
const proto::FileEntry* find_entry(const manifest& xs, std::string_view path);

/// Returns whether two entries are equal, ignoring their paths.
bool is_same_entry(const proto::FileEntry& x, const proto::FileEntry& y);

/// Gives *to* the stored content of *from*.
void copy_chunks(const proto::FileEntry& from, proto::FileEntry& to);

/// Appends to *x* the entry without a path that follows it in a page.
void continue_entry(const proto::FileEntry& rest, proto::FileEntry& x);

/// Returns the size of a file's chunk.
/// @param chunk Its number, for which patches do not count.
uint32_t chunk_size(const proto::FileEntry& x, int chunk);

/// Returns an entry as users see it.
proto::FileList::File describe_file(const proto::FileEntry& x);

/// Returns the number and size of the regular files.
proto::StoredTree measure(const manifest& xs);

/// Checks the size of all files.
/// @returns `invalid_argument` that names the largest ones.
result<> check_size(const manifest& xs, const proto::StoreFilesReply& limits);

/// Returns whether *x* is the error of `check_size` or `too_many_files`.
bool is_beyond_limits(const error& x);

/// Like `is_beyond_limits`, for an error of which only the message was stored.
bool mentions_limits(std::string_view stored_message);

/// Returns the pages of a tree and, last, the tree itself.
/// @returns `invalid_argument` if it is too large.
result<std::vector<proto::FileObject>> encode_tree(const manifest& xs);

result<std::vector<proto::FileObject>>
encode_tree(const google::protobuf::RepeatedPtrField<std::string>& items);

/// Returns the manifest in the pages of a tree. Each of its paths stays below
/// the folder that it is placed in, and each size fits the chunks.
/// @returns `corrupt_store` otherwise.
result<manifest> decode_manifest(const std::vector<std::string>& pages);

} // namespace coppice
