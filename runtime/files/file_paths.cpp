// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/file_paths.hpp"

#include <fnmatch.h>

#include <algorithm>

namespace coppice {

namespace {

/// The longest path that Linux accepts.
constexpr size_t max_path_bytes = 4'095;

bool path_matches(const std::string& pattern, const std::string& path,
                  int flags) {
  return pattern == path
         || ::fnmatch(pattern.c_str(), path.c_str(), FNM_PATHNAME | flags) == 0;
}

} // namespace

bool is_inner_path(std::string_view path) {
  return !path.empty() && stays_inside(path) && tidy_path(path) == path;
}

std::string tidy_path(std::string_view path) {
  std::string out;
  while (!path.empty()) {
    auto part = path.substr(0, path.find('/'));
    if (!part.empty() && part != ".")
      out.append(out.empty() ? "" : "/").append(part);
    path.remove_prefix(std::min(part.size() + 1, path.size()));
  }
  return out;
}

bool stays_inside(std::string_view path) {
  return !path.starts_with('/') && path.size() <= max_path_bytes
         && path.find('\0') == path.npos
         && ('/' + std::string{path} + '/').find("/../") == std::string::npos;
}

std::string join_paths(std::string_view folder, std::string_view path) {
  auto* slash = folder.empty() || path.empty() ? "" : "/";
  return std::string{folder}.append(slash).append(path);
}

bool has_wildcards(std::string_view text) {
  return text.find_first_of("*?[") != text.npos;
}

bool is_excluded(std::string_view pattern, const std::string& path) {
  auto inner = pattern.substr(0, pattern.find_last_not_of('/') + 1);
  auto is_for_whole = inner.find('/') != inner.npos;
  return path_matches(tidy_path(inner),
                      is_for_whole ? path : path.substr(path.rfind('/') + 1),
                      0);
}

bool is_selected(std::string_view pattern, std::string_view path) {
  auto wanted = tidy_path(pattern);
  return wanted.empty()
         || (path.starts_with(wanted) && path.size() > wanted.size()
             && path[wanted.size()] == '/')
         || path_matches(wanted, std::string{path},
                         FNM_PERIOD | FNM_LEADING_DIR);
}

bool may_select_below(std::string_view pattern, std::string_view folder) {
  auto wanted = tidy_path(pattern);
  auto end = wanted.find('/');
  for (auto c : folder)
    if (c == '/' && end != wanted.npos)
      end = wanted.find('/', end + 1);
  return is_selected(wanted.substr(0, end), folder);
}

bool may_select_nothing(std::string_view pattern, const manifest& xs) {
  auto wanted = tidy_path(pattern);
  auto slash = wanted.rfind('/');
  if (slash == std::string::npos || !has_wildcards(wanted.substr(slash)))
    return false;
  auto inside = wanted.substr(0, slash + 1);
  return find_entry(xs, wanted.substr(0, slash)) != nullptr
         && std::ranges::none_of(
           xs, [&](auto& x) { return x.path().starts_with(inside); });
}

} // namespace coppice
