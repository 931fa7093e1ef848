// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/command_rights.hpp"
#include "runtime/task/attempt_key.hpp"

#include <string>
#include <string_view>

namespace coppice {

/// Appends the line `WHAT ID ATTEMPT` to the file at *path* with one write, so
/// that lines of several nodes do not mix. For tests: write errors are logged
/// and otherwise ignored.
/// @param path If empty, nothing is written.
void write_journal(const std::string& path, std::string_view what,
                   const attempt_key& key,
                   const std::optional<system_user>& user);

} // namespace coppice
