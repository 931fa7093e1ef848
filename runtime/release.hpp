// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <string>
#include <string_view>

namespace coppice {

/// The oldest release whose nodes may join a cluster. It is the first that
/// knows `oldest_served_format`.
inline constexpr std::string_view oldest_supported_release = "0.14";

/// Returns whether *version*, such as "0.14.2", is that release or a later one.
/// An empty or malformed version is not.
bool is_supported_release(std::string_view version);

/// Returns the error that refuses a node of an unsupported release.
error unsupported_node(const std::string& node);

} // namespace coppice
