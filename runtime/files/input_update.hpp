// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Updates the copies of inputs in a checkpoint after the inputs have changed.

#include "runtime/files/manifest.hpp"

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

struct input_versions {
  /// The inputs that the folder of the checkpoint began with.
  manifest before;
  manifest after;
};

struct input_update {
  /// Paths that were replaced, added or removed.
  std::vector<std::string> updated;
  /// Paths that both the command and the new inputs have changed. They are not
  /// updated.
  std::vector<std::string> conflicts;
};

/// Null stands for a path that does not exist.
bool has_same_content(const proto::FileEntry* x, const proto::FileEntry* y);

/// Returns the paths whose content or mode differs.
std::set<std::string> changed_paths(const input_versions& x);

/// Replaces the copies of inputs in a checkpoint where the inputs differ.
/// @param folder The folder in *checkpoint* that the inputs were placed in.
/// @param is_covered Whether the checkpoint would have a file of this path.
input_update
update_inputs(const input_versions& inputs, std::string_view folder,
              const std::function<bool(const std::string&)>& is_covered,
              manifest& checkpoint);

} // namespace coppice
