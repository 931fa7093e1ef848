// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/task_warnings.hpp"

#include "runtime/fill/placeholders.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/script.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <regex>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

bool is_shell(std::string_view word) {
  constexpr std::array<std::string_view, 7> shells{"sh",  "bash", "dash", "ash",
                                                   "ksh", "zsh",  "su"};
  return std::ranges::count(shells, word.substr(word.rfind('/') + 1)) > 0;
}

/// Returns the name in a placeholder without the shift or format of a date.
std::string_view bare_name(std::string_view name) {
  auto word = name.substr(0, name.find_first_of(" \t:+"));
  return word == "date" || word == "time" ? word : name;
}

/// The placeholders whose values Coppice generates, and the variables that pass
/// them to a script.
constexpr std::array<std::pair<std::string_view, std::string_view>, 5>
  generated_values{{{"date", "COPPICE_DATE"},
                    {"time", "COPPICE_TIME"},
                    {"run", "COPPICE_RUN"},
                    {"piece", "COPPICE_PIECE"},
                    {"pieces", "COPPICE_PIECES"}}};

/// Returns what to write in a script in place of a placeholder.
std::string advice_for(const text_part& x) {
  std::string variable;
  if (x.text == "item")
    variable = "COPPICE_ITEM";
  else if (x.text != "event" && x.text.find_first_of(".-+: ") == x.text.npos)
    variable = x.text;
  for (auto [name, own] : generated_values)
    if (x.text == name)
      variable = own;
  if (!variable.empty())
    return "write \"$" + variable + "\"";
  return "set env = { VALUE = \"" + std::string{x.source}
         + "\" } and write \"$VALUE\"";
}

std::optional<text_part> find_placeholder(std::string_view text,
                                          const name_test& counts) {
  for (auto& part : cut_at_placeholders(text))
    if (part.is_name && counts(part.text))
      return part;
  return std::nullopt;
}

/// Returns a known name after `{{` that does not become a placeholder, as in
/// `{{day - 1d}}` or `{{day|upper}}`; empty if there is none.
std::string_view find_near_miss(std::string_view text,
                                const name_test& is_known,
                                bool is_path = false) {
  auto is_opened = false;
  for (auto& part : cut_at_placeholders(text, is_path)) {
    auto rest = trim(part.source, space_or_tab);
    auto name = rest.substr(0, rest.find_first_of(" \t:|[(+"));
    if (is_opened && !part.is_name
        && (is_known(name) || is_known(name.substr(0, name.find('.')))))
      return name;
    is_opened = part.source == "{{";
  }
  return {};
}

void add_word_warnings(const proto::ExecPayload& x, const name_test& is_known,
                       std::vector<std::string>& out) {
  auto check = [&](const std::string& key, std::string_view text) {
    auto name = find_near_miss(text, is_known);
    if (!name.empty())
      out.push_back(key + ": the braces around " + in_quotes(name)
                    + " stay as text, because there is more than a name in "
                      "them; only date and time can be shifted or formatted");
    return !name.empty();
  };
  std::ignore = std::any_of(x.argv().begin(), x.argv().end(),
                            std::bind_front(check, "command"));
  std::ignore = std::any_of(x.env().begin(), x.env().end(),
                            [&](auto& y) { return check("env", y.second); });
  check("folder", x.folder());
  if (auto first = x.argv().empty() ? "" : x.argv(0);
      x.script().empty() && is_name(first.substr(0, first.find('=')), 64, "_")
      && first.find('=') != first.npos)
    out.push_back("command: " + in_quotes(first)
                  + " is treated as the program name; set variables in 'env'");
}

} // namespace

std::string operator_warning(std::string_view shell_operator,
                             std::string_view remedy) {
  if (shell_operator == "\n")
    return "its lines are one command, and each further line adds arguments; "
           "use "
           + std::string{remedy}
           + " for several commands, or end the line with \\";
  return in_quotes(shell_operator)
         + " is passed to the program, because no shell runs a command; use "
         + std::string{remedy} + ", or put it in quotes";
}

std::string variable_warning(const std::vector<std::string>& words) {
  static const std::regex variable{
    R"((?:^|[=:])\$\{?([A-Z_][A-Z0-9_]*)\}?(?:$|[:/]))"};
  constexpr size_t max_checked_bytes = 256;
  if (std::ranges::any_of(words, is_shell))
    return {};
  for (auto& word : words)
    if (std::smatch found; word.size() <= max_checked_bytes
                           && std::regex_search(word, found, variable))
      return in_quotes('$' + found.str(1))
             + " is passed to the program as it is, because no shell runs a "
               "command; "
             + (found.str(1) == "PORT" ? "write {port}" : "use sh -c '...'");
  return {};
}

std::string find_operator_word(const proto::ExecPayload& x) {
  constexpr std::array<std::string_view, 8> operators{"&&", "||", "|",    ">",
                                                      ">>", "<",  "2>&1", "&"};
  auto found = std::find_first_of(x.argv().begin(), x.argv().end(),
                                  operators.begin(), operators.end());
  return found == x.argv().end() || !x.script().empty()
           ? ""
           : operator_warning(*found);
}

std::vector<std::string> placeholder_warnings(const proto::ExecPayload& x,
                                              const name_test& is_known) {
  std::vector<std::string> out;
  auto counts
    = [&](std::string_view name) { return is_known(bare_name(name)); };
  add_word_warnings(x, is_known, out);
  if (auto doubt = doubt_containers(x.argv(), x.script()); !doubt.empty())
    out.push_back((x.script().empty() ? "command: " : "script: ") + doubt);
  if (auto doubt = indentation_warning(x.script()); !doubt.empty())
    out.push_back("script: " + doubt);
  if (with_line_feeds(x.script()).find("\r\n") != std::string::npos)
    out.emplace_back("script: some lines end in CRLF, but not the first, so "
                     "their carriage returns stay");
  if (auto found = find_placeholder(x.script(), counts))
    out.push_back("script: placeholders are not replaced in a script, so "
                  + in_quotes(found->source) + " stays as it is; "
                  + advice_for(*found));
  if (auto found = find_placeholder(x.stdin(), counts))
    out.push_back(
      "stdin: placeholders are not replaced in the standard input, so "
      + in_quotes(found->source) + " stays as it is; pass the value in 'env'");
  return out;
}

std::vector<std::string> placeholder_warnings(const proto::RequestPayload& x,
                                              const name_test& is_known) {
  auto name = find_near_miss(x.path(), is_known, true);
  if (name.empty())
    return {};
  return {"request: the braces around " + in_quotes(name)
          + " stay as text; only ':path' may follow the name"};
}

} // namespace coppice
