// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <filesystem>

namespace coppice::sim {

/// Lets users work while faults happen, waits for all tasks to end, and checks
/// the rules. Exits through `pass` or `fail`.
[[noreturn]] void run_scenario(const std::filesystem::path& folder);

} // namespace coppice::sim
