// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/task/clocks.hpp"

#include <string>
#include <string_view>

// How attempts end.

namespace coppice {

/// Ends the error message of a command that had an address space limit.
inline constexpr std::string_view address_space_hint
  = "; --memory limits address space, and --ram what is really used";

/// Returns the end of an attempt that succeeded. A result that cannot be kept
/// as it is gets lost, never changed.
proto::FinishCommand::Item succeeded(std::string_view text);

/// Returns the end of an attempt that failed. Truncates and cleans the message
/// so that it can be sent.
proto::FinishCommand::Item failed(std::string_view code,
                                  std::string_view message);

/// Returns the end of an attempt that its node does not start, which is no try.
proto::FinishCommand::Item refused_by_node(std::string_view why);

/// Returns the end of an attempt that was told to stop because of *why*.
proto::FinishCommand::Item stopped(proto::Reason why, const clocks& limits);

/// Returns whether *why* replaces *before* as the reason to stop an attempt.
bool outranks(proto::Reason why, proto::Reason before);

} // namespace coppice
