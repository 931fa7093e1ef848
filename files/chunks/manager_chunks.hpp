// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunks/chunk_cluster.hpp"
#include "files/chunks/chunk_folder.hpp"
#include "files/file_access.hpp"
#include "runtime/guarded.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace coppice {

/// The chunk files and related state that a manager's actors share.
/// Thread-safe.
struct manager_chunks {
  manager_chunks(const std::filesystem::path& data_dir, uint64_t reserve_bytes);

  chunk_cluster snapshot() {
    return cluster.with(std::identity{});
  }

  chunk_folder folder;

  guarded<chunk_cluster> cluster;
};

/// Null where all chunks stay in the tables: in tests, and in a node's own
/// cluster.
using manager_chunks_ptr = std::shared_ptr<manager_chunks>;

/// Reads a range of a chunk from any other manager that has it.
/// @pre This manager does not have the chunk.
/// @returns `not_found` only if a majority of the voters does not have the
///          chunk. It was stored on a majority, so it is then erased or lost.
result<std::string>
fetch_from_peers(const file_access& how, const chunk_cluster& cluster,
                 const proto::FileObject& x, uint32_t offset, uint32_t size);

/// Reads whole chunks from one other manager, without a round trip for each.
/// @pre *xs* is not empty, and is sorted by number.
/// @returns Nothing unless that manager has delivered all of them.
std::vector<std::string>
fetch_together(const file_access& how, const chunk_cluster& cluster,
               const std::vector<proto::FileObject>& xs);

} // namespace coppice
