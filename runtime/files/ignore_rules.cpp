// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/ignore_rules.hpp"

#include "runtime/text/user_text.hpp"
#include "runtime/text/utf8.hpp"

#include <boost/algorithm/string/split.hpp>
#include <fnmatch.h>

#include <sstream>

namespace coppice {

namespace {

using path_parts = std::vector<std::string>;

/// Returns the length of the character, escape or class that *x* begins with; 0
/// if that is incomplete.
size_t length_of_atom(std::string_view x) {
  if (x[0] == '\\')
    return x.size() > 1 ? 2 : 0;
  if (x[0] != '[')
    return 1;
  size_t first = x.starts_with("[!") || x.starts_with("[^") ? 2 : 1;
  for (auto i = first; i < x.size(); ++i) {
    if (x[i] == ']' && i > first)
      return i + 1;
    if (auto name = x.substr(i, 10);
        name.starts_with("[:") && name.find(":]", 2) != x.npos)
      i += name.find(":]", 2) + 1;
    else if (x[i] == '\\')
      ++i;
  }
  return 0;
}

/// Splits a pattern at its slashes. Returns no parts if it has an incomplete
/// escape or class.
path_parts cut_pattern(std::string_view x) {
  path_parts out(1);
  for (size_t n = 0; !x.empty(); x.remove_prefix(n)) {
    n = length_of_atom(x);
    if (n == 0)
      return {};
    if (x[n - 1] == '/')
      out.emplace_back();
    else if (x[0] != '*' || out.back() != "**")
      out.back() += x.substr(0, n);
  }
  return out;
}

bool parts_match(const path_parts& pattern, const path_parts& path) {
  auto fits = [&](size_t i, size_t j) {
    return ::fnmatch(pattern[i].c_str(), path[j].c_str(), 0) == 0;
  };
  if (!fits(pattern.size() - 1, path.size() - 1))
    return false;
  // On a mismatch, only the last "**" needs backtracking.
  std::optional<std::pair<size_t, size_t>> again;
  size_t i = 0;
  for (size_t j = 0; j < path.size();)
    if (i < pattern.size() && pattern[i] == "**") {
      again = {++i, j};
    } else if (i < pattern.size() && fits(i, j)) {
      ++i;
      ++j;
    } else if (again) {
      i = again->first;
      j = ++again->second;
    } else {
      return false;
    }
  return i == pattern.size();
}

} // namespace

size_t ignore_rules::add(std::string_view text) {
  size_t number = 0;
  size_t foreign = 0;
  std::istringstream lines{convert_old_line_ends(text)};
  for (std::string line; std::getline(lines, line);) {
    ++number;
    if (line.starts_with('#'))
      continue;
    if (foreign == 0 && !is_valid_utf8(line))
      foreign = number;
    line.resize(line.find_last_not_of('\r') + 1);
    size_t end = 0;
    for (size_t i = 0; i < line.size(); ++i)
      if (line[i] != ' ')
        end = (line[i] == '\\' ? ++i : i) + 1;
    add_line(line.substr(0, end));
  }
  return foreign;
}

void ignore_rules::add_line(std::string_view line) {
  rule out{{}, line.starts_with('!'), line.ends_with('/')};
  line.remove_prefix(out.is_exception ? 1 : 0);
  line.remove_suffix(out.needs_folder ? 1 : 0);
  out.parts = cut_pattern(line.substr(line.starts_with('/') ? 1 : 0));
  if (line.empty() || out.parts.empty())
    return;
  if (line.find('/') == line.npos)
    out.parts.insert(out.parts.begin(), "**");
  rules_.push_back(std::move(out));
}

std::optional<bool> ignore_rules::judge(std::string_view path,
                                        bool is_folder) const {
  if (rules_.empty())
    return std::nullopt;
  path_parts parts;
  boost::algorithm::split(parts, path, [](char c) { return c == '/'; });
  for (auto i = rules_.rbegin(); i != rules_.rend(); ++i)
    if ((is_folder || !i->needs_folder) && parts_match(i->parts, parts))
      return !i->is_exception;
  return std::nullopt;
}

} // namespace coppice
