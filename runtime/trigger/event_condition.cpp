// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/event_condition.hpp"

#include "runtime/fill/text_filler.hpp"
#include "runtime/flow/condition.hpp"
#include "runtime/spec/placeholders.hpp"
#include "runtime/spelling.hpp"
#include "runtime/trigger/event_data.hpp"

#include <optional>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

constexpr std::string_view value_prefix = "event.";

bool is_of_event(std::string_view name) {
  return name == "event" || name.starts_with(value_prefix);
}

bool is_quoted(const std::string& x) {
  return x.size() > 1 && x.front() == x.back()
         && (x.front() == '\'' || x.front() == '"');
}

/// Returns whether part of an operator was left over, as in `=>` or `===`.
bool has_rest_of_sign(const condition& x) {
  constexpr std::string_view signs = "=<>";
  return (!x.left.empty() && signs.find(x.left.back()) != std::string::npos)
         || (!x.right.empty()
             && signs.find(x.right.front()) != std::string::npos);
}

bool has_order(const condition& x) {
  if (is_number(x.left) || is_number(x.right))
    return is_number(x.left) && is_number(x.right);
  auto is_nothing = [](auto& y) { return y.empty() || y == "null"; };
  return !is_nothing(x.left) && !is_nothing(x.right);
}

} // namespace

result<> check_event_condition(const std::string& text) {
  auto refuse = [&](const std::string& what) {
    return error{ec::invalid_argument, in_quotes(text) + " " + what};
  };
  auto parsed = parse_condition(text);
  if (!parsed)
    return parsed.error();
  if (has_rest_of_sign(parsed.value()))
    return refuse("has an unknown operator; use == != < <= > >=");
  if (is_quoted(parsed.value().left) || is_quoted(parsed.value().right))
    return refuse("has quotes, which would be compared as well; remove them");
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
                   : result<>{
                     refuse("does not refer to the event; use {{event.NAME}}")};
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
  auto x = parse_condition(text);
  if (!x)
    return false;
  for (auto* side : {&x.value().left, &x.value().right})
    if (auto filled = with.fill(*side))
      *side = std::move(filled.value());
  if (with.is_exhausted())
    return false;
  auto how = x.value().how;
  auto is_order = how != comparison::equal && how != comparison::unequal;
  return (!is_order || has_order(x.value())) && holds(x.value());
}

} // namespace coppice
