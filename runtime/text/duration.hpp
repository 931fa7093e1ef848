// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <google/protobuf/duration.pb.h>

#include <chrono>
#include <string>
#include <string_view>

namespace coppice {

/// Parses a human-readable duration: whole numbers with the units `d`, `h`,
/// `m`, `s` and `ms`, from largest to smallest, each at most once, e.g.
/// "500ms", "10m", "1h30m", "0s". Signs, spaces and fractions are not allowed.
/// @returns `ec::invalid_argument` if *text* is anything else, or too long for
///          64 bits of milliseconds.
result<std::chrono::milliseconds> parse_duration(std::string_view text);

/// Renders *x* so that `parse_duration` reads it back, e.g. "1h30m". Negative
/// durations get a minus sign, which is for display only.
std::string format_duration(std::chrono::milliseconds x);

/// Renders a duration in at most two units: "850ms", "4.2s", "3m 10s".
std::string render_duration(int64_t ms);

/// The longest duration that a spec may state: 10 years.
inline constexpr std::chrono::milliseconds max_stated_duration
  = std::chrono::hours{24} * 3'653;

/// Returns *x* in milliseconds, clamped between 0 and `max_stated_duration`.
/// Fractions are rounded up, so a positive duration never becomes zero.
std::chrono::milliseconds to_milliseconds(const google::protobuf::Duration& x);

/// Converts *x* to the form that messages carry.
google::protobuf::Duration to_proto(std::chrono::milliseconds x);

} // namespace coppice
