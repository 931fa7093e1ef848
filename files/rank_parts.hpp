// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"

#include <optional>
#include <string>
#include <vector>

// Stores the files of a rank as its part. The rank whose part completes a set
// merges them all, and attaches the result to the gang. All functions block.

namespace coppice {

/// The file in the folder of an attempt that lists what its rank began with.
inline constexpr auto began_entry = ".coppice-began";

/// Writes that list.
/// @param restored The checkpoint that was placed over the *inputs*.
result<> record_began(const attempt_context& at, const manifest& inputs,
                      const manifest& restored);

/// Stores a snapshot as the tree of a part, and does not attach it.
/// @param named See `CheckpointInfo`.
result<stored_files> store_checkpoint_part(file_access how,
                                           const attempt_context& at,
                                           const std::vector<scanned_file>& xs,
                                           const std::string& named);

/// Attaches a part of a checkpoint.
/// @returns Nothing unless that has completed the set; then whether the gang
///          has a new checkpoint.
result<std::optional<bool>> attach_checkpoint_part(file_access how,
                                                   const attempt_context& at,
                                                   proto::RankPart part);

/// Stores and attaches the outputs of a rank.
/// @param merged Gets the outputs of the gang, if that has completed the set.
result<> store_outputs_part(const file_access& how, const attempt_context& at,
                            const proto::TaskFiles& files,
                            const std::vector<scanned_file>& xs,
                            std::optional<manifest>& merged);

} // namespace coppice
