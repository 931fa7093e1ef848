// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// The setup file or the image of a task, on the client's machine.

#include "apps/cli/command.hpp"

#include <filesystem>
#include <string>

namespace coppice {

/// Checks the setup or the archive of *x*, if that is a file below *base*.
/// @returns The text of a setup; otherwise nothing.
result<std::string> read_local_setup(const proto::Environment& x,
                                     const std::filesystem::path& base);

/// Adds what follows from a setup file: the project of a uv.lock, and the tool
/// if the name of the file suggests another. Fails as `context::ask` does.
bool complete_setup(context& ctx, proto::Environment& x,
                    const std::filesystem::path& base, exit_code& code);

} // namespace coppice
