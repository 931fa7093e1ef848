// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/script.hpp"

#include "runtime/fill/placeholders.hpp"

#include <algorithm>

namespace coppice {

std::vector<std::string> interpreter_of(std::string_view script) {
  // In a definition file, a script is often indented.
  script.remove_prefix(
    std::min(script.find_first_not_of(" \t\r\n"), script.size()));
  auto line = script.substr(0, script.find_first_of("\r\n"));
  line = line.starts_with("#!") ? without_blanks(line.substr(2)) : "";
  if (line.empty())
    return {"sh", "-e"};
  auto program = line.substr(0, line.find_first_of(" \t"));
  std::vector<std::string> out{std::string{program}};
  // All the rest is one argument.
  if (auto rest = without_blanks(line.substr(program.size())); !rest.empty())
    out.emplace_back(rest);
  return out;
}

std::string first_line_of_script(std::string_view script) {
  while (!script.empty()) {
    auto line = without_blanks(script.substr(0, script.find('\n')));
    script.remove_prefix(std::min(script.find('\n'), script.size() - 1) + 1);
    if (line.empty() || line.starts_with('#'))
      continue;
    auto is_last = script.find_first_not_of(" \t\n") == script.npos;
    return std::string{line} + (is_last ? "" : " ...");
  }
  return {};
}

} // namespace coppice
