// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string_view>

namespace coppice {

/// A pseudo group name for `manager_finder`. Like an empty name it finds any
/// manager, but it always tries the same one first. Nodes prefer different
/// managers, which spreads the load.
inline constexpr std::string_view home_manager = "@home";

} // namespace coppice
