// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Runs a program from PATH, and waits until it has succeeded.
result<> run_to_success(std::vector<std::string> words);

/// Runs a program from PATH, and discards its errors.
/// @param timeout If set, the program is killed after this time.
/// @returns Its standard output if it has succeeded.
std::optional<std::string>
output_of_program(std::vector<std::string> words,
                  std::optional<std::chrono::milliseconds> timeout = {});

} // namespace coppice
