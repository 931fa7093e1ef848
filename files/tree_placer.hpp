// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "files/target_folder.hpp"
#include "runtime/files/file_patches.hpp"
#include "runtime/files/manifest.hpp"

namespace coppice {

/// Returns how many of the leading chunks *xs* the open file *fd* has.
size_t count_same_chunks(int fd, std::span<const file_chunk> xs);

/// Writes the entries of a manifest into a folder. Each file appears complete
/// or not at all, and replaces any of its name. Fetches nothing that an earlier
/// call has written.
/// @returns The errors of `read_objects` and of `target_folder`.
result<> place_files(const file_access& how, const manifest& xs,
                     target_folder& to);

} // namespace coppice
