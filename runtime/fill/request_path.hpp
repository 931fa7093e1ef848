// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstddef>
#include <string_view>
#include <vector>

namespace coppice {

/// Prevents path traversal: checks that no filled-in value is part of a `.` or
/// `..` segment, even if the service decodes the path before it splits it.
/// @param values Offsets in *target* at which values begin, sorted.
/// @returns `invalid_argument`
result<> check_dot_segments(std::string_view target,
                            const std::vector<size_t>& values);

} // namespace coppice
