// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/text/printable.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

// Text for a terminal. Messages of tasks may contain anything, but must not
// move the cursor or shift a column.

namespace coppice {

/// Quotes user input for a message: `printable`, and truncated.
std::string quote(std::string_view text);

/// Returns how many columns *text*, which is `printable`, takes on a terminal.
size_t display_width(std::string_view text);

/// Truncates *text*, which is `printable`, to at most *width* columns; the last
/// one shows that something is missing.
std::string clip(std::string_view text, size_t width);

/// Pads *text* with blanks to *width* columns; never truncates it.
std::string pad(std::string_view text, size_t width);

/// Wraps *text*, which is `printable`, at blanks into lines of at most
/// *columns*, each indented by *indent*.
std::string wrapped(std::string_view text, size_t columns, size_t indent);

/// Sets the maximum width of tables, whose widest columns are then truncated.
/// 0: no limit, for programs that read them.
void fit_tables(size_t columns);

/// Renders rows below a heading, in columns two blanks apart. Makes every cell
/// `printable`.
/// @param spare Headings of columns to leave out, in this order, while the
///              terminal is too narrow for the table.
std::string render_table(const std::vector<std::string>& heading,
                         const std::vector<std::vector<std::string>>& rows,
                         const std::vector<std::string>& spare = {});

} // namespace coppice
