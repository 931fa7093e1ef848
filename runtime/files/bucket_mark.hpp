// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"

#include <cstdint>
#include <string>
#include <vector>

// Each cluster that has objects in a folder of a bucket keeps a mark there, and
// replaces it in every round of its collector. Its tables name its marks, so a
// copy of those tables soon finds one that it does not know.

namespace coppice {

/// Returns the name for a mark in the bucket *number*.
/// @param until_ms Unix time by which a cluster that is alive has replaced it.
/// @param random Tells it from those of other clusters.
std::string mark_name(const proto::FilesHead& head, uint32_t number,
                      int64_t until_ms, uint64_t random);

/// The marks in a bucket, as a cluster sees them.
struct sorted_marks {
  std::vector<std::string> own;
  /// Those that forbid it to delete anything there.
  std::vector<std::string> foreign;
};

/// In its own folder a cluster yields to every copy of itself, for ever, and
/// ignores those that were restored from it. In the folder of a former cluster
/// it yields to anybody, until that mark expires.
/// @param now_ms Unix time.
sorted_marks sort_marks(const std::vector<std::string>& names,
                        const proto::FilesHead& head, uint32_t number,
                        int64_t now_ms);

} // namespace coppice
