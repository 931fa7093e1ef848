// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Parses whole numbers and ranges with an optional step, separated by commas:
/// `3,10-14:2`. A range includes both of its ends.
/// @returns The numbers in ascending order, each once; `invalid_argument` if
///          *text* is anything else, or names more than *limit*.
result<std::vector<uint32_t>> parse_index_ranges(std::string_view text,
                                                 size_t limit);

/// Renders ascending numbers for `parse_index_ranges`, without steps.
std::string format_index_ranges(const std::vector<uint32_t>& xs);

} // namespace coppice
