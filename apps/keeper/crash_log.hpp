// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/os/unique_fd.hpp"
#include "runtime/supervise/restart_backoff.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace coppice {

/// The keeper's record of the crashes that users' code has caused in its node.
class crash_log {
public:
  /// Without a free descriptor, no crash has a culprit.
  crash_log();

  /// Returns the descriptor for `report_crashes_to`.
  int node_end() const {
    return write_end_.get();
  }

  /// Reads the report of an incarnation that has ended; empty if it left none.
  /// A regeneration clears the record, because the program may change.
  proto::CodeFault collect(uint64_t incarnation, process_exit end);

  /// Returns the latest crashes that have a culprit, the oldest first.
  const std::vector<proto::CodeFault>& crashes() const {
    return crashes_;
  }

private:
  unique_fd read_end_;

  unique_fd write_end_;

  std::vector<proto::CodeFault> crashes_;
};

} // namespace coppice
