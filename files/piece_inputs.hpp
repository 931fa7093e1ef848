// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "files/tree_reader.hpp"
#include "proto/task.pb.h"

// Which files of its inputs a job or piece gets. Workers and reuse keys both
// depend on these functions, so a key covers exactly what the command finds.

namespace coppice {

/// Returns the files that a piece gets of an input, with their paths in its
/// folder. Takes time for these files, not for those of other pieces.
/// @pre `is_for_one_piece(input)`, and *piece* has its item and its sources.
/// @returns `invalid_argument` if a file is missing.
result<manifest> files_of_piece(const file_access& how, tree_reader& trees,
                                const proto::TaskSpec& piece,
                                const proto::FileInput& input);

/// Applies `drop_fetched_results` to the local inputs of a job, and stores a
/// new tree for each input that this changes.
result<> store_without_fetched_results(const file_access& how,
                                       proto::TaskFiles& files);

} // namespace coppice
