// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Parses the GPU utilization that nvidia-smi reports.

#pragma once

#include "proto/task.pb.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Returns the command that prints a report.
std::vector<std::string> gpu_report_command();

/// Adds up the lines of a report for some GPUs.
/// @param devices Indexes, or beginnings of UUIDs.
/// @returns Nothing if the report has none of them.
std::optional<proto::GpuUsage>
read_gpu_report(std::string_view report,
                const std::vector<std::string>& devices);

} // namespace coppice
