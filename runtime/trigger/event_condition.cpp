// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/event_condition.hpp"

#include "runtime/event/event_data.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/fill/text_filler.hpp"
#include "runtime/flow/condition.hpp"
#include "runtime/text/spelling.hpp"

#include <optional>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

constexpr std::string_view value_prefix = "event.";

bool is_of_event(std::string_view name) {
  return name == "event" || name.starts_with(value_prefix);
}

} // namespace

result<> check_event_condition(const std::string& text) {
  auto refuse = [&](const std::string& what) {
    return error{ec::invalid_argument, in_quotes(text) + " " + what};
  };
  COPPICE_TRY(parse_condition(text));
  size_t asked = 0;
  auto find = [&](std::string_view name) -> std::optional<std::string_view> {
    ++asked;
    return is_of_event(name) ? std::optional{std::string_view{}} : std::nullopt;
  };
  if (auto filled = fill_in(text, find); !filled)
    return error{ec::invalid_argument,
                 in_quotes("{{" + filled.error().message + "}}")
                   + " has no value here; write {{event.NAME}}"};
  // With the largest event, these fill half of the budget.
  if (asked > max_filled_bytes / 2 / max_event_data)
    return refuse("has more than 1024 placeholders");
  return asked > 0 ? ok()
                   : result<>{refuse(
                       "does not refer to the event; use {{event.NAME}}")};
}

bool holds_for_event(const std::string& text, const std::string& data) {
  auto find = [&](std::string_view name) -> result<std::string> {
    if (!is_of_event(name))
      return error{ec::not_found, std::string{name}};
    return name == "event"
             ? data
             : event_value(data, name.substr(value_prefix.size()));
  };
  text_filler with{find, max_filled_bytes};
  auto found = evaluate_condition(text, with, mixed_order::is_false);
  return found && found.value();
}

} // namespace coppice
