// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <string>
#include <string_view>

// The one sentence that says why work failed.

namespace coppice {

/// Suffix of the error message of a command whose files have filled its disk.
inline constexpr std::string_view filled_disk_hint
  = "; it has filled the disk of its node";

/// May follow that suffix, or the message of a `filled_disk_code`.
inline constexpr std::string_view removed_folder_hint
  = "; its folder was removed";

/// Error code of a command that its node has stopped for filling the disk.
inline constexpr std::string_view filled_disk_code = "filled_disk";

/// Returns what ended an attempt: "exit 1", or the message of its error.
std::string describe_failure(const proto::Attempt& x);

/// Returns the cause of the task *id*, whose last attempt is *x*.
/// @param what A description of what ended the attempt.
proto::Cause cause_in_attempt(const std::string& id, const proto::Attempt& x,
                              const std::string& what);

/// A job of a run, or a piece of a distributed job.
struct named_part {
  /// Id of the run or the distributed job.
  std::string whole;
  /// The part's component in a task path, such as "price" or "5". Empty for the
  /// only job of a trigger.
  std::string step;
  bool is_piece = false;
  /// The item that a piece processes, if the managers know it.
  std::string item{};
};

/// Turns the cause of a job or piece into the cause of its run or distributed
/// job.
proto::Cause cause_in_part(const named_part& part, proto::Cause x);

} // namespace coppice
