// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"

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

/// Returns whether *x* has a key that only managers and workers with
/// `deploys_format` know.
bool has_deploy_keys(const proto::ServiceSpec& x);

/// Returns whether instances that run with *x* can continue with *y*.
bool runs_alike(proto::ServiceSpec x, proto::ServiceSpec y);

} // namespace coppice
