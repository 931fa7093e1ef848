// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/fetched_results.hpp"

#include "runtime/files/file_paths.hpp"
#include "runtime/fill/placeholders.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

namespace coppice {

namespace {

/// Returns whether *pattern* selects *path* in any folder above it.
bool is_selected_at_any_depth(const std::string& pattern,
                              std::string_view path) {
  for (auto at = path.find('/'); at != path.npos; at = path.find('/', at + 1))
    if (is_selected(pattern, path.substr(at + 1)))
      return true;
  return false;
}

/// Returns the first entry below *folder*, or the entry that would follow it.
manifest::const_iterator first_below(const manifest& xs,
                                     const std::string& folder) {
  return std::ranges::lower_bound(xs, folder + '/', {},
                                  &proto::FileEntry::path);
}

} // namespace

bool may_have_results_of(const proto::FileInput& local,
                         const proto::FileInput& other) {
  return local.job().empty() && !local.is_row() && !other.job().empty()
         && (has_wildcards(local.path())
             || !tidy_path(local.path()).starts_with(other.job() + '/'));
}

bool drop_fetched_results(const proto::TaskFiles& files,
                          const proto::FileInput& local, manifest& xs) {
  std::set<std::string> dropped;
  for (auto& input : files.inputs()) {
    if (!may_have_results_of(local, input))
      continue;
    auto pattern = fill_in(input.path(), [](auto) {
                     return std::string_view{"*"};
                   }).value();
    for (auto x = first_below(xs, input.job());
         x != xs.end() && x->path().starts_with(input.job() + '/'); ++x)
      if (is_selected_at_any_depth(pattern, x->path()))
        dropped.insert(x->path());
  }
  if (dropped.empty())
    return false;
  // A folder comes before its entries, so go backwards.
  std::set<std::string> needed;
  std::set<std::string> touched;
  for (auto x = xs.rbegin(); x != xs.rend(); ++x) {
    auto& path = x->path();
    if (touched.contains(path) && !needed.contains(path))
      dropped.insert(path);
    if (auto slash = path.rfind('/'); slash != path.npos)
      (dropped.contains(path) ? touched : needed).insert(path.substr(0, slash));
  }
  std::erase_if(xs, [&](auto& x) { return dropped.contains(x.path()); });
  return true;
}

} // namespace coppice
