// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/gitignored_files.hpp"

#include <algorithm>
#include <array>

namespace coppice {

namespace {

constexpr std::array cache_names{
  "__pycache__", ".cache", ".DS_Store",     ".ipynb_checkpoints",
  ".mypy_cache", ".nox",   ".pytest_cache", ".ruff_cache",
  ".tox",        ".venv",  "venv"};

/// Entries that mark a folder of any name as a cache or a virtual environment.
constexpr std::array cache_marks{"CACHEDIR.TAG", "conda-meta", "pyvenv.cfg"};

bool is_cache_or_venv(const std::filesystem::path& x) {
  std::error_code ignored;
  return std::ranges::count(cache_names, x.filename().string()) > 0
         || x.extension() == ".pyc"
         || std::ranges::any_of(
           cache_marks, [&](auto* mark) { return exists(x / mark, ignored); });
}

} // namespace

std::filesystem::path plain_path_of(const file_source& x) {
  std::error_code ignored;
  return (absolute(x.from, ignored) / "").lexically_normal().parent_path();
}

bool gitignored_files::contains(const file_source& x, bool is_folder) {
  // The patterns also apply outside of repositories, and in encodings that git
  // does not read.
  auto by_patterns = patterns_.decide(x, is_folder);
  if (auto by_git = listing_.decide(x.from))
    return *by_git;
  return by_patterns ? *by_patterns
                     : listing_.is_ignored_without_git(x.from, is_folder);
}

bool gitignored_files::contains_all_sources() {
  auto is_inside = [this](file_source x) {
    x.from = plain_path_of(x);
    for (std::error_code ignored; !x.name.empty(); x = source_above(x))
      if (contains(x, is_directory(x.from, ignored)))
        return true;
    return false;
  };
  if (!contains_all_sources_)
    contains_all_sources_ = std::ranges::all_of(sources_, is_inside);
  return *contains_all_sources_;
}

bool gitignored_files::is_in_cache(file_source x) const {
  // All sources of a pattern have the same depth.
  auto depth = [](auto& y) {
    return y.name.empty() ? -1 : std::ranges::count(y.name, '/');
  };
  auto named = depth(sources_.front()) - (sources_.front().is_match ? 1 : 0);
  for (; depth(x) > named; x = source_above(x))
    if (is_cache_or_venv(x.from))
      return true;
  return false;
}

} // namespace coppice
