// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/files/manifest.hpp"

#include <cstdint>
#include <map>
#include <string>

// Merges the files of the ranks of a gang; see docs/reference/gangs.md.

namespace coppice {

/// Returns the *part* of a rank: its files, each marked with how it differs
/// from those that the rank *began* with, and an entry for each removed one.
manifest mark_changes(const manifest& began, manifest files);

/// Passes the change of a rank on to each rank that began with the same version
/// of that path, and has not changed it.
class rank_merge {
public:
  /// @pre The parts of all lower ranks were added.
  void add(const manifest& part);

  /// Returns the files of a rank, with the changes that reach it.
  /// @pre All parts were added.
  manifest files_of(const manifest& part) const;

private:
  /// By path and first version: the change of the lowest rank, if there is any.
  std::map<std::string, std::map<uint64_t, proto::FileEntry>> versions_;
};

/// Adds the files of a rank to the outputs of the lower ranks. What differs
/// from theirs becomes PATH.rankN.
void add_rank_outputs(uint32_t rank, manifest files, manifest& outputs);

/// Returns what a checkpoint needs beside the files of rank 0, *first*, to give
/// another rank its *files*.
manifest pack_rank_files(uint32_t rank, const manifest& files,
                         const manifest& first);

/// Returns the files of one rank in any checkpoint.
manifest unpack_rank_files(uint32_t rank, manifest checkpoint);

} // namespace coppice
