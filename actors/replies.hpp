// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/refusal.hpp"
#include "runtime/task/task_id.hpp"

#include <caf/fwd.hpp>

#include <cstdint>
#include <string>

namespace coppice {

/// Returns the error for a proposal whose outcome is unknown.
proto::Error unknown_outcome(const caf::error& why);

/// Returns the error for a lost read, which must be repeated.
proto::Error lost_read(const caf::error& why);

/// Returns the message for a node that belongs to another cluster.
std::string other_cluster(const std::string& own, const std::string& node,
                          const std::string& named);

proto::TaskRef to_ref(const task_id& x);

task_id from_ref(const proto::TaskRef& x);

} // namespace coppice
