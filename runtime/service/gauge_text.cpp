// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/gauge_text.hpp"

#include "runtime/text/strings.hpp"
#include "runtime/text/user_text.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

namespace coppice {

namespace {

/// The unread part of one line.
struct metric_line {
  std::string_view rest;

  void skip_blanks() {
    rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of(" \t\r")));
  }

  bool take(char x) {
    skip_blanks();
    if (!rest.starts_with(x))
      return false;
    rest.remove_prefix(1);
    return true;
  }

  std::string_view take_name() {
    skip_blanks();
    auto end = std::ranges::find_if_not(rest, [](char x) {
      return (x >= 'a' && x <= 'z') || (x >= 'A' && x <= 'Z')
             || (x >= '0' && x <= '9') || x == '_' || x == ':';
    });
    auto name = rest.substr(0, static_cast<size_t>(end - rest.begin()));
    rest.remove_prefix(name.size());
    return name;
  }

  std::optional<std::string> take_quoted() {
    if (!take('"'))
      return std::nullopt;
    std::string out;
    for (size_t i = 0; i < rest.size(); ++i) {
      if (rest[i] == '"') {
        rest.remove_prefix(i + 1);
        return out;
      }
      auto is_escaped = rest[i] == '\\' && i + 1 < rest.size();
      i += is_escaped ? 1 : 0;
      out += is_escaped && rest[i] == 'n' ? '\n' : rest[i];
    }
    return std::nullopt;
  }

  /// Reads the labels in braces, if there are any. A comma may follow the last.
  bool take_labels(std::map<std::string, std::string>& out) {
    if (!take('{'))
      return true;
    while (!take('}')) {
      std::string name{take_name()};
      auto value = take('=') ? take_quoted() : std::nullopt;
      if (name.empty() || !value)
        return false;
      out[name] = std::move(*value);
      if (!take(','))
        return take('}');
    }
    return true;
  }

  std::optional<double> take_number() {
    static_cast<void>(take('+'));
    auto word = rest.substr(0, rest.find_first_of(" \t\r"));
    auto x = parse_number<double>(word);
    return x && std::isfinite(*x) ? x : std::nullopt;
  }
};

} // namespace

result<metric_selector> parse_metric(std::string_view text) {
  metric_line line{text};
  metric_selector out{std::string{line.take_name()}};
  auto is_whole = !out.name.empty() && line.take_labels(out.labels);
  line.skip_blanks();
  if (!is_whole || !line.rest.empty())
    return error{ec::invalid_argument,
                 "must be NAME or NAME{LABEL=\"VALUE\",...}"};
  return out;
}

result<double> read_gauge(std::string_view page, const metric_selector& x) {
  page = without_byte_order_mark(page);
  std::optional<double> sum;
  auto has_name = false;
  while (!page.empty()) {
    metric_line line{page.substr(0, page.find('\n'))};
    page.remove_prefix(std::min(page.size(), line.rest.size() + 1));
    std::map<std::string, std::string> labels;
    if (line.take_name() != x.name || !line.take_labels(labels))
      continue;
    has_name = true;
    // A missing label is an empty one.
    auto matches = std::ranges::all_of(
      x.labels, [&](auto& y) { return labels[y.first] == y.second; });
    if (auto value = line.take_number(); value && matches)
      sum = sum.value_or(0) + *value;
  }
  if (sum && std::isfinite(*sum))
    return *sum;
  if (!has_name)
    return error{ec::not_found, "has no metric " + x.name};
  return error{ec::not_found,
               "has no number for " + x.name
                 + (x.labels.empty() ? "" : " with these labels")};
}

} // namespace coppice
