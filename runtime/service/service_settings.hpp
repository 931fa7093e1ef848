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

std::chrono::milliseconds min_healthy_time_of(const proto::ServiceSpec& x);

/// Returns the total time for which an instance of a new revision may be
/// unhealthy before the deploy fails.
std::chrono::milliseconds unhealthy_timeout_of(const proto::ServiceSpec& x);

/// Returns the service's drain time, or the default.
std::chrono::milliseconds drain_of(const proto::ServiceSpec& x);

/// @param term_grace The node's default, used if the service sets no timeout.
std::chrono::milliseconds stop_timeout_of(const proto::ServiceSpec& x,
                                          std::chrono::milliseconds term_grace);

/// Returns a task spec with the options of *x* that services share with tasks.
proto::TaskSpec task_options_of(const proto::ServiceSpec& x);

/// Copies the options that services share with tasks from *from* to *to*.
void set_task_options(const proto::TaskSpec& from, proto::ServiceSpec& to);

/// Returns the resources booked for each instance; by default none at all.
resources size_of(const proto::ServiceSpec& x);

/// Renders a result of `size_of` for users.
std::string describe_size(const resources& x);

/// Returns whether instances that were started with the spec *x* can keep
/// running under *y*, without a restart.
bool can_keep_instances(proto::ServiceSpec x, proto::ServiceSpec y);

/// Returns *x* with the image digest that is currently running, if that lets
/// the instances keep running. Otherwise returns *x* unchanged.
proto::ServiceSpec with_known_digest(const proto::ServiceSpec& x,
                                     const proto::ServiceRow& row);

/// Returns the name of the class of a native service.
const std::string& class_of(const proto::ServiceSpec& x);

/// Returns whether a node that announces *classes* has the code for *x*.
bool has_code_for(
  const proto::ServiceSpec& x,
  const google::protobuf::RepeatedPtrField<std::string>& classes);

/// Says that the class of *x* is on no node. A deploy fails with this.
std::string describe_missing_class(const proto::ServiceSpec& x);

} // namespace coppice
