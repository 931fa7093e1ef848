// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <string>

namespace coppice {

struct get_order {
  std::string id;
  /// Path or pattern; empty: all.
  std::string pattern;
  std::string folder;
  bool is_quiet = false;
  /// False for a task that names outputs, but may have no pieces.
  bool must_have_outputs = true;
  /// When the inputs were read from *folder*, Unix time; 0: they were not.
  int64_t sent_ms = 0;
};

/// Fetches outputs of a task, and reports what goes wrong.
exit_code get_outputs(context& ctx, const get_order& what);

} // namespace coppice
