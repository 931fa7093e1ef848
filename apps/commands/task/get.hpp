// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

struct get_order {
  std::string id;
  /// Path or pattern; empty: all.
  std::string pattern;
  std::string folder;
  bool is_quiet = false;
  /// False for a task that names outputs, but may have no pieces.
  bool must_have_outputs = true;
  /// Trees of the inputs that were read from *folder*, in their order.
  std::vector<std::string> sent{};
  /// Instead of the outputs: the folder of this attempt; 0: of the latest.
  std::optional<uint32_t> attempt{};

  /// Instead of both: the checkpoint, that of *attempt* if that is set.
  bool is_checkpoint = false;
};

/// Fetches outputs of a task, and reports what goes wrong.
exit_code get_outputs(context& ctx, const get_order& what);

} // namespace coppice
