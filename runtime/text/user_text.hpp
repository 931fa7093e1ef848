// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace coppice {

/// Whether a text is a list whose items may end with NUL bytes.
enum class nul_items : uint8_t { no, yes };

/// Converts a user's file, standard input or API body to UTF-8. Call it once,
/// where the bytes are read. A byte order mark declares UTF-16, which Notepad
/// and PowerShell write. Everything else is UTF-8 and only loses its mark:
/// parsers report invalid bytes, because they know which lines matter.
/// @param name What an error begins with, such as "the body".
/// @returns `invalid_argument` for UTF-16 that is damaged or has no mark.
result<std::string> read_user_text(std::string bytes, std::string_view name,
                                   nul_items list = nul_items::no);

/// Returns whether *bytes* begin with a byte order mark of UTF-16.
bool declares_utf16(std::string_view bytes);

/// Removes the byte order mark of UTF-8, if *text* begins with one.
std::string_view without_byte_order_mark(std::string_view text);

/// If the lines of *text* end with bare carriage returns, as on old systems,
/// replaces these with line feeds.
std::string convert_old_line_ends(std::string_view text);

} // namespace coppice
