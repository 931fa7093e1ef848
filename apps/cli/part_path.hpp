// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <string>
#include <vector>

// Parts of nodes have paths like files: NODE/manager/shard-0.

namespace coppice {

/// Environment variable that tells commands the current part of the shell.
inline constexpr auto place_variable = "COPPICE_PLACE";

struct part_path {
  /// Empty: the node that answers.
  std::string node;
  std::vector<std::string> parts;

  bool operator==(const part_path&) const = default;
};

/// Resolves *word* relative to *place*, with `..` and a leading slash as in
/// file paths.
part_path resolve(const std::string& place, const std::string& word);

/// @copydoc resolve
/// Starts at the current part of the shell, or above all nodes without a shell.
part_path resolve(const std::string& word);

/// Returns *x* in written form.
std::string to_string(const part_path& x);

/// Finds a part in the tree of its node; null if it is not there.
const proto::TreePart* find_part(const proto::TreePart& root,
                                 const std::vector<std::string>& path);

} // namespace coppice
