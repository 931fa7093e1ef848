// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/option_table.hpp"
#include "config/node/quoting.hpp"
#include "config/node/values.hpp"
#include "runtime/text/duration.hpp"

#include <optional>
#include <string>
#include <utility>

// Makes the rows of `option_table`: one function for each kind of value.

namespace coppice::option_kinds {

/// Key and description of an option.
struct heading {
  const char* key;
  const char* brief;
};

/// @param field Returns a reference to the field in a const or mutable config.
/// @param parse Converts text to a `result` that the field accepts.
/// @param print Converts the value of the field to text.
template <class Field, class Parse, class Print>
option make(heading x, const char* value_name, std::string allowed, Field field,
            Parse parse, Print print) {
  auto assign = [=](node_config& config, std::string_view text) -> result<> {
    auto parsed = COPPICE_TRY(parse(text));
    auto& target = field(config);
    using type = std::remove_reference_t<decltype(target)>;
    target = static_cast<type>(std::move(parsed));
    return ok();
  };
  auto show = [=](const node_config& config) { return print(field(config)); };
  return {x.key, value_name, x.brief, std::move(allowed), false, assign, show};
}

/// Declares a config option that holds a duration.
template <class Field>
option duration(heading x, duration_range allowed, Field field) {
  auto text
    = format_duration(allowed.least) + " to " + format_duration(allowed.most);
  return make(
    x, "DURATION", text, field,
    [=](std::string_view value) { return parse_duration(value, allowed); },
    format_duration);
}

/// Declares a config option that holds a size in bytes.
template <class Field>
option size(heading x, size_range allowed, Field field) {
  auto text = show_size(allowed.least) + " to " + show_size(allowed.most);
  return make(
    x, "SIZE", text, field,
    [=](std::string_view value) { return parse_size(value, allowed); },
    show_size);
}

/// Declares a config option that holds a whole number.
template <class Field>
option count(heading x, count_range allowed, Field field) {
  auto text
    = std::to_string(allowed.least) + " to " + std::to_string(allowed.most);
  return make(
    x, "NUMBER", text, field,
    [=](std::string_view value) { return parse_count(value, allowed); },
    [](uint64_t value) { return std::to_string(value); });
}

/// Declares a boolean config option.
template <class Field>
option yes_or_no(heading x, Field field) {
  return make(x, "YES|NO", "", field, parse_bool,
              [](bool value) { return std::string{value ? "yes" : "no"}; });
}

template <class Field>
option folder_option(heading x, Field field) {
  return make(
    x, "FOLDER", "", field,
    [](std::string_view value) -> result<std::string> {
      return expand_home(std::string{value});
    },
    [](const std::filesystem::path& value) { return value.string(); });
}

/// Declares a config option that holds a file name, or `none`.
template <class Field>
option file_or_none(heading x, Field field) {
  return make(
    x, "FILE|none", "", field,
    [](std::string_view value) -> result<std::string> {
      return value == "none" ? std::string{} : expand_home(std::string{value});
    },
    [](const std::filesystem::path& value) {
      return value.empty() ? std::string{"none"} : value.string();
    });
}

inline result<std::optional<host_port>> parse_port_or_none(std::string_view x) {
  if (x == "none")
    return std::optional<host_port>{};
  auto place = COPPICE_TRY(parse_host_port(x));
  return std::optional{place};
}

inline std::string show_port_or_none(const std::optional<host_port>& x) {
  return x ? to_string(*x) : std::string{"none"};
}

} // namespace coppice::option_kinds
