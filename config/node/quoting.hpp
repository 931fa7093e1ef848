// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

// Blanks, quotes and comments in the values of config files.

namespace coppice {

/// Returns the size of the blank that *text* begins with, in bytes; 0 if there
/// is none. Blanks are spaces, tabs, carriage returns, and those that are
/// copied along from web pages, such as no-break spaces.
size_t blank_at_front(std::string_view text);

/// Returns *text* without the blanks at both ends.
std::string_view trim(std::string_view text);

struct quote_pair {
  std::string_view open;
  std::string_view close;
};

/// Text between quotes.
struct quoted_text {
  std::string text;
  /// Size with both quotes.
  size_t size = 0;
};

/// Returns the quotes that *text* begins with, or null.
const quote_pair* quote_at_front(std::string_view text);

/// Reads up to the closing quote; `nullopt` if there is none.
/// @param escapes What a backslash escapes in double quotes.
std::optional<quoted_text> read_quoted(std::string_view text,
                                       const quote_pair& x,
                                       std::string_view escapes);

/// Returns where the comment in *line* begins, or its size: at a `#` at the
/// start or after a blank, but not within quotes at the start of a word.
size_t find_comment(std::string_view line);

/// Returns the meaning of a value: without quotes around all of it, and with
/// the home folder for `~/` in front.
std::string plain_value(std::string_view written);

std::string home_folder();

/// Returns *path* with the home folder for `~/` in front.
std::string expand_home(std::string path);

} // namespace coppice
