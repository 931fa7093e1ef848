// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Quotes user input for a one-line message: replaces control characters and
/// invalid UTF-8, and truncates long text.
std::string in_quotes(std::string_view text);

/// Returns whether *text* contains *part*, ignoring the case of ASCII letters.
bool mentions(std::string_view text, std::string_view part);

/// Returns the edits between two words; swapped neighbours count as one.
size_t edit_distance(std::string_view a, std::string_view b);

/// Returns the one of *names* that *word* was probably meant to be, or an empty
/// string if none is close.
std::string nearest(std::string_view word,
                    const std::vector<std::string>& names);

} // namespace coppice
