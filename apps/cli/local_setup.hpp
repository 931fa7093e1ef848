// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Checks a task's setup file or image archive on the client's machine.

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <filesystem>
#include <string>

namespace coppice {

/// Checks the setup file or image archive of *x*, if it is a local file.
/// Relative paths are resolved against *base*.
/// @returns The text of the setup file; empty if there is no local one.
result<std::string> read_local_setup(const proto::Environment& x,
                                     const std::filesystem::path& base);

/// Adds to *x* what its setup file implies: the project files of a uv.lock, and
/// the tool if the content needs a different one than the file name suggests.
void complete_setup(proto::Environment& x, const std::filesystem::path& base);

} // namespace coppice
