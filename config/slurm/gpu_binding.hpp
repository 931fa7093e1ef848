// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Decides which GPUs each task of a step sees, by the option --gpu-bind.

#pragma once

#include "config/slurm/option_parser.hpp"

#include <optional>

namespace coppice::slurm {

/// Returns those of *gpus* that a task gets; `nullopt` if *binding* is invalid.
/// @param task The task's number on its node.
std::optional<words> bind_gpus(std::string_view binding, const words& gpus,
                               uint32_t task);

/// Returns a warning if *binding* is neither empty nor valid.
std::string warning_for_gpu_binding(std::string_view binding);

} // namespace coppice::slurm
