// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>

namespace coppice {

/// Explains to users why a program could not be executed.
/// @param program As it was given, looked up in PATH unless it has a slash.
/// @param folder Its working folder; empty: that of this process.
/// @param number The `errno` of exec.
std::string describe_exec_failure(const std::string& program,
                                  const std::string& folder, int number);

} // namespace coppice
