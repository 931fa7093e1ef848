// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>

namespace coppice {

/// The phases of an attempt on a worker. An attempt only moves down this list,
/// and can end in any phase. `docs/internals/tasks.md` has a diagram.
enum class attempt_phase : uint8_t {
  /// It waits for a slot.
  queued,
  /// It has a slot, and its checkpoint is being downloaded.
  loading,
  /// Another attempt of its task must end on this node first.
  blocked,
  /// It was started. A command is getting its environment and its inputs.
  preparing,
  /// Its function or command runs.
  running,
  /// Its command has ended, and the last checkpoint is going to the file store.
  checkpointing,
  /// Its command has succeeded, and the outputs are being stored.
  storing,
  /// It has ended. The end is reported once the last checkpoint is durable.
  flushing,
};

/// Returns whether an attempt may go from one phase directly to another.
constexpr bool can_enter(attempt_phase from, attempt_phase to) {
  using enum attempt_phase;
  switch (from) {
    case queued:
      return to == loading || to == running; // The latter is an adoption.
    case loading:
      return to == blocked || to == preparing;
    case blocked:
      return to == preparing;
    case preparing:
      // The launcher reports no start for a command that is stopped at once.
      return to == running || to == checkpointing || to == flushing;
    case running:
      return to == checkpointing || to == storing || to == flushing;
    case checkpointing:
    case storing:
      return to == flushing;
    case flushing:
      break;
  }
  return false;
}

} // namespace coppice
