// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/services/instance.hpp"
#include "proto/launcher.pb.h"

#include <cstdint>

// What the spec of a process service means for the launcher, and for whoever
// forwards its requests. A port of 0 means that it has none.

namespace coppice {

/// Returns a loopback port that nobody uses right now; 0 if there is none.
uint16_t find_free_port();

/// @param words Its command, or its `health_command`.
proto::StartCommand
start_command_of(const instance_start& x,
                 const google::protobuf::RepeatedPtrField<std::string>& words,
                 uint16_t port);

/// Returns what the next incarnation needs to adopt it.
proto::AttemptNote note_of(const instance_start& x, uint16_t port);

/// Returns "ended with exit code 1", or the like.
std::string describe_exit(const proto::CommandExited& x);

local_service local_service_of(const instance_start& x, uint16_t port);

} // namespace coppice
