// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/files/manifest.hpp"

#include <string>
#include <string_view>
#include <vector>

// Paths inside a tree, and the patterns that select them.

namespace coppice {

/// Returns whether *path* names something below a folder, in its shortest form.
bool is_inner_path(std::string_view path);

/// Returns *path* without "." and needless slashes; empty for the folder
/// itself.
std::string tidy_path(std::string_view path);

/// Returns whether *path* is relative and has no "..", so that it cannot leave
/// its base folder. It need not be normalised.
bool stays_inside(std::string_view path);

/// Joins two paths, of which either may be empty.
std::string join_paths(std::string_view folder, std::string_view path);

/// Returns whether *text* has one of the shell's wildcards.
bool has_wildcards(std::string_view text);

/// Returns whether the exclude *pattern* matches *path*. A pattern with no
/// slash, except at its end, is matched against the last component; others
/// against the whole path.
bool is_excluded(std::string_view pattern, const std::string& path);

/// Returns whether *pattern* names *path* or a folder above it, literally or as
/// in a shell.
bool is_selected(std::string_view pattern, std::string_view path);

/// Returns whether *pattern* can select anything in or below *folder*.
bool may_select_below(std::string_view pattern, std::string_view folder);

/// Returns whether *pattern* may legitimately match nothing: it has wildcards
/// only in its last component, and the folder above that is an empty folder in
/// *xs*.
bool may_select_nothing(std::string_view pattern, const manifest& xs);

} // namespace coppice
