// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"

#include <sys/types.h>

#include <atomic>
#include <memory>
#include <vector>

namespace coppice {

/// Finds out whether the processes that a command has left behind may still be
/// writing its outputs: one is missing, or one of them has it open for writing.
/// It looks in a thread, because the folder may have links to a dead mount.
class output_probe {
public:
  enum class finding { pending, busy, quiet };

  /// Begins to look, or returns what was found. The first look after a busy one
  /// is busy, too: a script may open its output for each line.
  /// @param leftovers Those that are children of the launcher.
  finding look(const proto::CommandRecord& x,
               const std::vector<pid_t>& leftovers);

private:
  /// Null unless a look has begun.
  std::shared_ptr<std::atomic<finding>> answer_;

  bool was_busy_ = false;
};

} // namespace coppice
