// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "runtime/files/manifest.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace coppice {

/// Which files of a task to list or fetch, and where to write them.
struct get_options {
  std::string id;
  /// Path or pattern that selects files; empty selects all.
  std::string pattern;
  /// Local folder to write to.
  std::string folder;
  bool is_quiet = false;
  /// Whether it is an error if the task has no outputs. False for a distributed
  /// job that declares outputs but may have no pieces.
  bool must_have_outputs = true;
  /// If this process has submitted the task from *folder*: when it began to.
  std::optional<int64_t> submitted_ms{};
  /// If set, reads this attempt's folder instead of the outputs; 0 is the
  /// latest.
  std::optional<uint32_t> attempt{};

  /// Reads the checkpoint instead of the outputs: the one saved by *attempt*,
  /// if that is set.
  bool is_checkpoint = false;
  bool prints_json = false;

  /// If set, fetches just these stored files.
  const manifest* files = nullptr;
};

/// Fetches the outputs of a task, and prints any errors.
exit_code get_outputs(context& ctx, const get_options& what);

/// Prints the task's warning, if any, e.g. that its outputs may be incomplete.
void repeat_warning(context& ctx, const std::string& id);

} // namespace coppice
