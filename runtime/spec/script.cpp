// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/script.hpp"

#include "runtime/fill/placeholders.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <boost/algorithm/string/replace.hpp>

#include <algorithm>
#include <sstream>

namespace coppice {

namespace {

/// Returns the delimiter of a here-document that never ends because its closing
/// delimiter is indented; empty if there is none.
std::string find_indented_end(std::istream& lines) {
  std::string word;
  auto drops_tabs = false;
  auto was_indented = false;
  for (std::string line; std::getline(lines, line);) {
    auto text = trim(line, space_or_tab);
    if (!word.empty()) {
      was_indented |= text == word;
      if (line.erase(0, drops_tabs ? line.find_first_not_of('\t') : 0) == word)
        word.clear();
    } else if (auto at = text.find("<<");
               at != text.npos && !text.starts_with('#')) {
      text.remove_prefix(at + 2);
      drops_tabs = text.starts_with('-');
      was_indented = false;
      text.remove_prefix(
        std::min(text.find_first_not_of("- \t'\"\\"), text.size()));
      word = text.substr(0, text.find_first_of(" \t'\"<>|&;)"));
    }
  }
  return was_indented ? word : "";
}

} // namespace

std::vector<std::string> interpreter_of(std::string_view script) {
  // In a definition file, a script is often indented.
  script.remove_prefix(
    std::min(script.find_first_not_of(" \t\r\n"), script.size()));
  auto line = script.substr(0, script.find_first_of("\r\n"));
  line = line.starts_with("#!") ? trim(line.substr(2), space_or_tab) : "";
  if (line.empty())
    return {"sh", "-e"};
  auto program = line.substr(0, line.find_first_of(" \t"));
  std::vector<std::string> out{std::string{program}};
  // All the rest is one argument.
  if (auto rest = trim(line.substr(program.size()), space_or_tab);
      !rest.empty())
    out.emplace_back(rest);
  return out;
}

std::string first_line_of_script(std::string_view script) {
  while (!script.empty()) {
    auto line = trim(script.substr(0, script.find('\n')), space_or_tab);
    script.remove_prefix(std::min(script.find('\n'), script.size() - 1) + 1);
    if (line.empty() || line.starts_with('#'))
      continue;
    auto is_last = script.find_first_not_of(" \t\n") == script.npos;
    return std::string{line} + (is_last ? "" : " ...");
  }
  return {};
}

std::string with_line_feeds(std::string script) {
  if (auto end = script.find('\n');
      end != script.npos && end > 0 && script[end - 1] == '\r')
    boost::algorithm::replace_all(script, "\r\n", "\n");
  return script;
}

std::string indentation_warning(std::string_view script) {
  auto words = interpreter_of(script);
  auto runs = [&](const char* name) {
    return std::ranges::any_of(words,
                               [&](auto& x) { return x.find(name) != x.npos; });
  };
  std::istringstream lines{with_line_feeds(std::string{script})};
  if (!runs("python")) {
    auto word = runs("sh") ? find_indented_end(lines) : "";
    return word.empty()
             ? ""
             : in_quotes(word)
                 + " is indented, so its here-document takes the rest of the "
                   "script; put it at the start of its line";
  }
  for (std::string line; std::getline(lines, line);)
    if (auto text = trim(line, space_or_tab);
        !text.empty() && !text.starts_with('#'))
      return line[0] == text[0] ? ""
                                : "Python refuses an indented first statement; "
                                  "begin it at the start of its line";
  return {};
}

} // namespace coppice
