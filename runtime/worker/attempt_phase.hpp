// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>

namespace coppice {

/// The phases of an attempt on a worker. An attempt only moves down this list,
/// and can end in any phase. `docs/internals/tasks.md` has a diagram.
enum class attempt_phase : uint8_t {
  /// The attempt waits for a slot.
  queued,
  /// The attempt has a slot, and its checkpoint is being downloaded.
  loading,
  /// Another attempt of the same task must end on this node first, or the
  /// leader must confirm the lease.
  blocked,
  /// The attempt was started. For a command, the environment and the inputs are
  /// being prepared.
  preparing,
  /// The function or command is running.
  running,
  /// The command has ended, and its last checkpoint is being uploaded to the
  /// file store.
  checkpointing,
  /// The command has succeeded, and its outputs are being stored.
  storing,
  /// The attempt has ended. Its end is reported once the last checkpoint is
  /// durable.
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
