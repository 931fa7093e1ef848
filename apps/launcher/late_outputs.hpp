// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"

#include <sys/types.h>

#include <atomic>
#include <memory>
#include <vector>

namespace coppice {

/// Checks whether a command's leftover processes may still be writing its
/// outputs: an output is missing, is open for writing, or keeps changing. The
/// check runs in a thread, because the folder may have links to a dead mount.
class output_probe {
public:
  enum class finding { pending, busy, quiet };

  /// Starts a check, or returns the result of the one in progress.
  /// @param leftovers The leftover processes that are children of the launcher.
  finding check(const proto::CommandRecord& x,
                const std::vector<pid_t>& leftovers);

private:
  /// Result of the check in progress; null if there is none.
  std::shared_ptr<std::atomic<finding>> answer_;
};

} // namespace coppice
