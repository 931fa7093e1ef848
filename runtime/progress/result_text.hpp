// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Maximum size of the result of an attempt in bytes.
inline constexpr size_t max_result = 16'384;

/// Why a result that exceeds `max_result` is lost.
inline constexpr std::string_view result_too_large
  = "it has more than 16 KiB; write it to a file, and report the name";

/// Returns why *text* cannot be kept as a result; empty if it can.
std::string_view result_fault(std::string_view text);

/// Returns the line of the progress protocol that reports *text*, without its
/// line feed. A text that is too large gives a line that loses the result.
std::string result_protocol_line(std::string_view text);

/// Decodes the text of `result-lines`; `nullopt` if it has an unknown escape.
std::optional<std::string> unescape_result(std::string_view text);

} // namespace coppice
