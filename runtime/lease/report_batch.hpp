// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/batch.hpp"

#include <utility>

namespace coppice {

/// The limit for the finished attempts in one worker report, and separately for
/// its running attempts. The leader writes the finished ones as one log entry.
inline constexpr batch_limit report_limit{.items = 512, .bytes = 192 << 10};

/// Fills a report up to a limit. Once a finish does not fit, no later finish
/// is added; the same holds for running attempts.
class report_batch {
public:
  /// @param out The report. It must outlive this object.
  explicit report_batch(proto::Report& out, batch_limit limit = report_limit)
    : out_(&out),
      attempts_(limit),
      finishes_(limit) {}

  /// Adds the status of a running attempt.
  /// @returns False if it must wait for a later report.
  bool add(proto::AttemptReport status) {
    if (!attempts_.take(status.ByteSizeLong()))
      return false;
    *out_->add_attempts() = std::move(status);
    return true;
  }

  /// Adds the outcome of an attempt.
  /// @returns False if it must wait for a later report.
  bool add(const proto::FinishCommand::Item& finish) {
    if (!finishes_.take(finish.ByteSizeLong()))
      return false;
    *out_->add_finishes() = finish;
    return true;
  }

private:
  proto::Report* out_;
  batch_room attempts_;
  batch_room finishes_;
};

} // namespace coppice
