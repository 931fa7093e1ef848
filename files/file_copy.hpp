// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_scan.hpp"

#include <filesystem>
#include <functional>

namespace coppice {

/// Copies a regular file with its attributes to the new file *to*. Shares the
/// blocks where the file system can. Otherwise, if *x* has `changes`, the copy
/// may have holes in place of the blocks that are stored already.
/// @param on_part Called before each part of 16 MiB.
/// @param skip_bytes Unless blocks are shared, the copy starts with a hole of
///                   this size instead of the data.
/// @returns The size of the hole; `conflict` if the file has changed since it
///          was scanned.
result<uint64_t> copy_scanned(
  const scanned_file& x, const std::filesystem::path& to,
  const std::function<void()>& on_part = [] {}, uint64_t skip_bytes = 0);

} // namespace coppice
