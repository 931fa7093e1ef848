// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// What the client and the worker check in the text of a setup file.

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <string_view>

namespace coppice {

/// Like `tool_for`, but the file's content takes precedence over its name.
std::string_view tool_by_content(const proto::Environment& x,
                                 const std::string& text);

/// Refuses a setup file that would not produce the environment that it
/// describes.
result<> check_setup_text(const proto::Environment& x, const std::string& text);

/// Refuses a uv.lock that does not have all dependencies of its pyproject.toml.
result<> check_uv_project(const std::string& lock, const std::string& project);

} // namespace coppice
