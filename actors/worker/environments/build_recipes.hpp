// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/error.hpp"

#include <filesystem>

namespace coppice {

/// Returns the first of some programs that is in this process's PATH; empty if
/// none is.
std::string find_tool(std::initializer_list<const char*> names);

/// Returns the labels for the environments that this machine can prepare.
std::vector<std::string> tool_labels();

/// Returns the command that builds an environment.
/// @param dir See `environment_shelf::order`. The files are in its
/// "build/files".
/// @param file The setup or the archive among those.
/// @param text The contents of a setup.
proto::StartCommand
build_command(const proto::Environment& x, const std::filesystem::path& dir,
              const std::string& file, const std::string& text);

} // namespace coppice
