// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <fmt/core.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace spdlog {
class formatter;
} // namespace spdlog

/// The log of a process: one sentence per line, on standard error.
///
/// error: someone must act; warn: something may go wrong; info: life cycle,
/// readable without the source; debug: per message. Payloads are never logged.
///
/// spdlog writes the lines, and only `log.cpp` includes it: instantiating its
/// formatting in every file that logs would take half of their compile time.
namespace coppice::log {

enum class level : uint8_t { debug, info, warn, error };

/// Writes one line, unless its severity is below the level of the log.
void write(level severity, fmt::string_view format, fmt::format_args args);

template <class... Ts>
void debug(fmt::format_string<Ts...> format, Ts&&... xs) {
  write(level::debug, format, fmt::make_format_args(xs...));
}

template <class... Ts>
void info(fmt::format_string<Ts...> format, Ts&&... xs) {
  write(level::info, format, fmt::make_format_args(xs...));
}

template <class... Ts>
void warn(fmt::format_string<Ts...> format, Ts&&... xs) {
  write(level::warn, format, fmt::make_format_args(xs...));
}

template <class... Ts>
void error(fmt::format_string<Ts...> format, Ts&&... xs) {
  write(level::error, format, fmt::make_format_args(xs...));
}

/// Sets the format and the level.
/// @param level debug, info, warn, error or off.
/// @param who Name shown in each line, e.g. that of the node.
void init(const std::string& level, const std::string& who);

/// Changes the log level.
/// @param level debug, info, warn or error.
/// @param time Time until the former level returns; 0 changes it for good.
/// @returns the former permanent level, or `invalid_argument`.
result<std::string> set_level(const std::string& level,
                              std::chrono::milliseconds time);

/// Returns the format of a line: time, level, *who*, text.
std::unique_ptr<spdlog::formatter> line_format(const std::string& who);

} // namespace coppice::log
