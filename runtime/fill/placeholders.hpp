// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Returns the value of a name, or `nullopt` if there is no such name.
using value_finder
  = std::function<std::optional<std::string_view>(std::string_view)>;

/// Begins the default in `{{event.NAME:-DEFAULT}}`.
inline constexpr std::string_view default_mark = ":-";

/// Escapes *text* so that `fill_in` returns it unchanged, whatever surrounds
/// it.
std::string quote_braces(std::string_view text);

/// A placeholder, or text between placeholders.
struct text_part {
  /// The part as it is written.
  std::string_view source;
  /// The name of the placeholder, which may be a `date_form` or have a default,
  /// or the text that *source* stands for.
  std::string_view text;
  bool is_name = false;
  /// It is written `{{NAME:path}}`.
  bool keeps_slashes = false;
  /// It is written `{{NAME:raw}}`.
  bool is_raw = false;
};

/// Cuts *text* into parts, none of them empty, by the rules of `fill_in`.
/// @param is_path It is the path of a request, the only place with
/// `{{NAME:path}}`.
std::vector<text_part> cut_at_placeholders(std::string_view text,
                                           bool is_path = false);

/// Returns a text of a payload with `{{NAME}}` for each `{{NAME:path}}`, for
/// checks.
std::string with_plain_names(std::string_view field, const std::string& text);

/// Replaces each `{{NAME}}` in *text* by its value, which is not expanded
/// again. `{{{{` stands for `{{`. Braces around anything but a name, such as
/// `{{.Id}}` or `{{json .}}`, stay as they are. Only for short values:
/// those of users go through a `text_filler`.
/// @returns `invalid_argument` with the name if *value* does not know one.
result<std::string> fill_in(std::string_view text, const value_finder& value);

} // namespace coppice
