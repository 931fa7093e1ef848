// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"
#include "runtime/task/resources.hpp"

#include <chrono>

// The settings of a service, with their defaults filled in.

namespace coppice {

std::chrono::milliseconds request_timeout_of(const proto::ServiceSpec& x);

std::chrono::milliseconds start_timeout_of(const proto::ServiceSpec& x);

/// @returns 0 if its processes never count as hung.
std::chrono::milliseconds hang_timeout_of(const proto::ServiceSpec& x);

std::chrono::milliseconds min_healthy_of(const proto::ServiceSpec& x);

/// Returns how long in all an instance of a new revision may be unhealthy.
std::chrono::milliseconds unwell_patience_of(const proto::ServiceSpec& x);

std::chrono::milliseconds drain_of(const proto::ServiceSpec& x);

/// @param term_grace The option of its node.
std::chrono::milliseconds stop_timeout_of(const proto::ServiceSpec& x,
                                          std::chrono::milliseconds term_grace);

/// Returns whether *x* has a key that only managers and workers with
/// `deploys_format` know.
bool has_deploy_keys(const proto::ServiceSpec& x);

/// The same for `fleets_format`.
bool has_daemon_keys(const proto::ServiceSpec& x);

/// Returns a command with those options of *x* that tasks have, too.
proto::TaskSpec task_options_of(const proto::ServiceSpec& x);

/// The opposite of `task_options_of`.
void set_task_options(const proto::TaskSpec& from, proto::ServiceSpec& to);

/// Returns what is booked for each instance: by default, not even a slot.
resources size_of(const proto::ServiceSpec& x);

/// Renders such a size for users.
std::string describe_size(const resources& x);

/// Returns whether instances that run with *x* can continue with *y*.
bool runs_alike(proto::ServiceSpec x, proto::ServiceSpec y);

/// Returns *x* with the digest of the image that runs, if its instances can
/// continue.
proto::ServiceSpec with_known_digest(const proto::ServiceSpec& x,
                                     const proto::ServiceRow& row);

} // namespace coppice
