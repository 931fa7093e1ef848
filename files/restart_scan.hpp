// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

// Lists what belongs in the checkpoint of a command.

namespace coppice {

using scanned_files = std::vector<scanned_file>;

/// Lists the restart files by their paths in a checkpoint.
result<scanned_files> scan_restart_files(const attempt_context& at,
                                         const proto::TaskFiles& files);

/// Lists all of the working folder that is not excluded, including the links to
/// read-only inputs. All but the restart files are `is_optional`.
result<scanned_files> scan_working_folder(const attempt_context& at,
                                          const proto::TaskFiles& files);

/// Numbers the groups of files that are hard links of each other.
void number_link_groups(scanned_files& xs);

/// Returns `CheckpointInfo::digest` for a list; 0 if it has no restart file.
uint64_t digest_restart_files(const scanned_files& xs);

/// Returns whether the digest is of contents, rather than of sizes and times.
bool is_digest_of_content(const scanned_files& xs);

/// Returns when the last restart file was written, Unix time in milliseconds.
int64_t last_written_ms(const scanned_files& xs);

using file_stamps = std::map<std::string, file_stamp>;

file_stamps stamps_of(const scanned_files& xs);

} // namespace coppice
