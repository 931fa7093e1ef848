// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

// Lists what belongs in the checkpoint of a command with `--resume`.

namespace coppice {

using scanned_files = std::vector<scanned_file>;

/// Lists the restart files by their paths in a checkpoint.
/// @param adds_outputs Also lists the outputs so far, as `is_optional`.
result<scanned_files> scan_restart_files(const attempt_context& at,
                                         const proto::TaskFiles& files,
                                         bool adds_outputs);

/// Returns `CheckpointInfo::digest` for a list; 0 if it has no restart file.
uint64_t digest_restart_files(const scanned_files& xs);

/// Returns whether the digest is of contents, rather than of sizes and times.
bool is_digest_of_content(const scanned_files& xs);

/// Returns when the last restart file was written, Unix time in milliseconds.
int64_t last_written_ms(const scanned_files& xs);

using file_stamps = std::map<std::string, file_stamp>;

file_stamps stamps_of(const scanned_files& xs);

/// Returns the output patterns that match no file written by this attempt.
std::vector<std::string>
find_unwritten_outputs(const attempt_context& at,
                       const std::vector<std::string>& patterns);

} // namespace coppice
