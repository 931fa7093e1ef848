// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/task/resources.hpp"

#include <array>
#include <cstdint>
#include <string_view>

// The processors, memory and GPUs that a command asks for.

namespace coppice {

/// Minimum memory request; a program cannot start with less.
inline constexpr uint64_t min_task_ram_bytes = uint64_t{8} << 20;

/// Maximum memory request; more than any machine has.
inline constexpr uint64_t max_task_ram_bytes = uint64_t{1} << 50;

/// Error code of an attempt that used more than its `ram_bytes`.
inline constexpr std::string_view out_of_memory_code = "out_of_memory";

/// The variables that name the GPUs of an attempt.
inline constexpr std::array device_variables{"CUDA_VISIBLE_DEVICES",
                                             "ROCR_VISIBLE_DEVICES"};

/// Returns whether a task requests processors, memory or GPUs.
bool asks_for_resources(const proto::TaskSpec& x);

bool uses_gpus(const proto::TaskResources& x);

/// Returns what is booked for an attempt.
resources size_of(const proto::TaskSpec& x);

/// Returns the memory for the next attempt after one ran out of *bytes*;
/// *bytes* itself at the maximum. Replicas store the result, so it must not
/// change.
uint64_t next_ram(const proto::TaskResources& x, uint64_t bytes);

/// @returns `ec::invalid_argument`, as `check_spec` does.
result<> check_resources(const proto::ExecPayload& x);

} // namespace coppice
