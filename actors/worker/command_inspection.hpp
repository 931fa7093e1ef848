// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace coppice {

/// A leader's request for the resource usage of a command, or for a session
/// with it.
struct inspect_command {
  /// The command's id with the launcher; 0 if the attempt is not running, or is
  /// not a command.
  uint64_t launch_id = 0;
  proto::LogRequest request;
};

/// The part of EXEC_HOST's interface that answers `inspect_command`.
using command_inspector
  = caf::typed_actor<caf::replies_to<inspect_command>::with<proto::Reply>>;

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::inspect_command)
