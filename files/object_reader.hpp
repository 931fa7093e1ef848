// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "runtime/files/manifest.hpp"

#include <cstdint>
#include <string>
#include <vector>

// Reads objects from the store, and verifies them against their hashes or
// checksums. Errors are `not_found` for a missing object and `corrupt_store`
// for a damaged one.

namespace coppice {

/// Returns the data of objects, from the cache if it has them.
result<std::vector<std::string>>
read_objects(const file_access& how, const std::vector<std::string>& ids);

/// Returns the manifest of each tree.
result<std::vector<manifest>>
read_manifests(const file_access& how, const std::vector<std::string>& trees);

/// Returns a range of a chunk file, given its row, an offset and a size.
/// Returns no data for a chunk that is lost.
using chunk_source = std::function<result<std::string>(const proto::FileObject&,
                                                       uint32_t, uint32_t)>;

/// Returns whether the manager must add data from chunk files or buckets to the
/// reply, because the sender of *x* cannot read it directly.
bool needs_relay(const proto::ReadFilesRequest& x,
                 const proto::ReadFilesReply& reply);

/// Adds data from chunk files and buckets to the reply, as far as it fits.
result<> relay_reads(const file_access& how, const proto::ReadFilesRequest& x,
                     proto::ReadFilesReply& reply, const chunk_source& chunks);

} // namespace coppice
