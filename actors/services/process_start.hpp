// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/services/instance.hpp"
#include "proto/launcher.pb.h"

#include <cstdint>

// Translates the spec of a process service for the launcher, and for the code
// that forwards requests to the service. Port 0 means that the service has no
// port.

namespace coppice {

/// Returns the launcher request that runs a command for an instance.
/// @param words The service's command, or its `health_command`.
proto::StartCommand
start_command_of(const instance_start& x,
                 const google::protobuf::RepeatedPtrField<std::string>& words,
                 uint16_t port);

/// Returns what the next incarnation needs to adopt the instance.
proto::AttemptNote note_of(const instance_start& x, uint16_t port);

/// Returns "ended with exit code 1", or the like.
std::string describe_exit(const proto::CommandExited& x);

local_service local_service_of(const instance_start& x, uint16_t port);

} // namespace coppice
