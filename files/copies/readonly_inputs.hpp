// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"

#include <filesystem>
#include <vector>

// A worker has one copy of each read-only input, and attempts get links to it.
// Modes do not stop root, so a copy is compared with its stamps before each use
// and before a success.

namespace coppice {

/// Places the copies that the worker lacks, and adds links to them to *inputs*,
/// in place of the entries that the copies have, too.
/// @returns `invalid_argument` if another input would change a copy.
result<> link_readonly_inputs(const file_access& how, const attempt_place& at,
                              const proto::TaskFiles& files, manifest& inputs);

/// Returns the copies that the attempt or instance in *folder* has links to.
std::vector<std::filesystem::path>
readonly_copies_of(const std::filesystem::path& folder);

/// Checks that nobody has changed those copies.
result<> check_readonly_inputs(const attempt_place& at);

/// Returns whether *x* is the error of that check.
bool is_changed_input(const error& x);

/// Returns whether *path* is one of the links that `link_readonly_inputs` adds.
bool is_readonly_link(const attempt_place& at,
                      const std::filesystem::path& path);

} // namespace coppice
