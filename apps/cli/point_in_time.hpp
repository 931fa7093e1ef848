// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <string>

namespace coppice {

/// Parses a date and time as users write it: "2026-12-24 18:00", with or
/// without seconds, with a T or a blank. Without an offset ("+01:00", "Z") it
/// is local time. "18:00" alone means the next time it is 18:00. A fraction
/// of a second is rounded up.
/// @param now_s Unix time in seconds.
/// @returns Unix time in seconds, or `invalid_argument`.
result<int64_t> parse_point_in_time(const std::string& text, int64_t now_s);

} // namespace coppice
