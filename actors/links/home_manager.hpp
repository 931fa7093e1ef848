// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string_view>

namespace coppice {

/// Asks a `manager_finder` for any manager, like an empty group, but first for
/// the same one each time. That differs between nodes, which spreads them.
inline constexpr std::string_view home_manager = "@home";

} // namespace coppice
