// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"

#include <filesystem>
#include <vector>

// A worker keeps one copy of each read-only input, and attempts get symbolic
// links to it. Permissions do not stop root, so a copy is checked for changes
// before each use and before an attempt succeeds.

namespace coppice {

/// Downloads the read-only inputs that the worker does not have, and adds links
/// to them to *inputs*. Removes the entries of *inputs* that the links replace.
/// @returns `invalid_argument` if another input would change a copy.
result<> link_readonly_inputs(const file_access& how, const attempt_context& at,
                              const proto::TaskFiles& files, manifest& inputs);

/// Returns the copies that the attempt or instance in *folder* has links to.
std::vector<std::filesystem::path>
readonly_copies_of(const std::filesystem::path& folder);

/// Checks that the read-only inputs of an attempt are unmodified.
result<> check_readonly_inputs(const attempt_context& at);

/// Returns whether *path* is one of the links that `link_readonly_inputs` adds.
bool is_readonly_link(const attempt_context& at,
                      const std::filesystem::path& path);

/// Removes those links from a list of the working folder.
/// @returns The paths of the links that the command has removed or replaced.
std::vector<std::string> drop_readonly_links(const attempt_context& at,
                                             std::vector<scanned_file>& xs);

/// Removes the link at *path* in the working folder, if it is one of them.
void remove_readonly_link(const attempt_context& at, const std::string& path);

} // namespace coppice
