// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"

#include <cstdint>
#include <string>
#include <vector>

// A cluster keeps a marker object, its mark, in each bucket folder that it
// uses, and replaces it in every round of garbage collection. Marks are
// recorded in the tables, so a clone of the cluster soon finds an unknown mark
// and stops deleting.

namespace coppice {

/// Returns the name for a mark in the bucket *number*.
/// @param until_ms Unix time by which a live cluster will have replaced the
///                 mark.
/// @param random Distinguishes the mark from those of other clusters.
std::string mark_name(const proto::FilesHead& head, uint32_t number,
                      int64_t until_ms, uint64_t random);

/// The marks in a bucket, as a cluster sees them.
struct sorted_marks {
  std::vector<std::string> own;
  /// Marks of other clusters, which forbid deleting anything in the folder.
  std::vector<std::string> foreign;
};

/// Classifies marks. In the cluster's own folder, an unknown mark is foreign
/// forever, unless it is from a cluster restored from this one. In a former
/// cluster's folder, any unknown mark is foreign until it expires.
/// @param now_ms Unix time.
sorted_marks sort_marks(const std::vector<std::string>& names,
                        const proto::FilesHead& head, uint32_t number,
                        int64_t now_ms);

} // namespace coppice
