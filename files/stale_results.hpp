// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/files/manifest.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace coppice {

struct stale_results {
  /// Number of files and links that were deleted.
  uint64_t removed = 0;
  /// The new paths of those that were edited, and so only renamed.
  std::vector<std::string> kept{};
};

/// Prepares *folder* for the results *xs* of a run of *flow*: removes those of
/// the flow's previous run that *xs* does not have, and lists *xs* in a hidden
/// file. Touches only what that file has listed, and follows no link. An edited
/// file is renamed to NAME.local.
/// @returns `conflict` if *xs* would replace a file that was not fetched.
result<stale_results> remove_stale_results(const std::filesystem::path& folder,
                                           const std::string& flow,
                                           const manifest& xs);

} // namespace coppice
