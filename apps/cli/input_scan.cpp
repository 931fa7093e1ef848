// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/input_scan.hpp"

#include "apps/cli/arguments.hpp"
#include "apps/cli/gitignored_files.hpp"
#include "runtime/access/trust_concerns.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/text/spelling.hpp"

#include <set>

namespace coppice {

namespace {

/// Maximum number of warnings for one input. A Python virtual environment has
/// dozens of symlinks that would all cause the same warning.
constexpr size_t max_input_warnings = 3;

/// Returns a folder above *x* that a wildcard of *pattern* has matched, and
/// that passes *test*; empty if there is none.
std::string find_matched_folder(file_source x, const std::string& pattern,
                                const auto& test) {
  while (x.is_match) {
    x = source_above(x);
    x.is_match
      = !x.name.empty() && !tidy_path(pattern).starts_with(x.name + '/');
    if (x.is_match && test(x))
      return x.name;
  }
  return {};
}

/// Adds a warning if a file in an excluded folder is uploaded anyway, because
/// the input pattern matches the file directly.
void warn_of_excluded_matches(const std::string& pattern,
                              const std::vector<file_source>& xs,
                              const proto::TaskFiles& of,
                              std::vector<std::string>& out) {
  auto is_named = [&](auto& folder) {
    return std::ranges::any_of(
      of.excludes(), [&](auto& y) { return is_excluded(y, folder.name); });
  };
  for (auto& x : xs)
    if (auto folder = find_matched_folder(x, pattern, is_named);
        !folder.empty())
      return out.push_back(
        in_quotes(x.name) + " is sent although " + in_quotes(folder)
        + " is excluded, because the input matches it; exclude "
        + in_quotes(folder + "/*") + ", or use .coppiceignore");
}

void shorten_warnings(std::vector<std::string>& xs) {
  auto more = xs.size() - std::min(xs.size(), max_input_warnings);
  xs.resize(xs.size() - more);
  if (more > 0)
    xs.back()
      += "; " + std::to_string(more) + " similar warnings are not shown";
}

} // namespace

result<file_scan> scan_input(const std::string& path,
                             const proto::TaskFiles& of,
                             const std::filesystem::path& base,
                             std::vector<const ignore_rules*> listed) {
  scan_rules rules{{of.excludes().begin(), of.excludes().end()}};
  rules.excludes.emplace_back(".git");
  rules.with_ctime = true;
  auto sources = find_sources(base, path, rules);
  if (sources.empty())
    return usage_error(
      "there is no such file or folder"
      + (base == "." ? "" : " in " + in_quotes(base.string())));
  ignore_files own{".coppiceignore", base, std::move(listed)};
  // The current folder's patterns must not refuse an input from elsewhere.
  gitignored_files git{of.gitignore() || stays_inside(path)
                         ? base
                         : plain_path_of(sources.front()).parent_path(),
                       sources};
  std::set<std::string> refused;
  auto has_ignored = false;
  auto is_ignored = [&](const file_source& x, bool is_folder) {
    if (auto decision = own.decide(x, is_folder))
      return *decision;
    if (of.has_gitignore())
      return of.gitignore() && git.contains(x, is_folder);
    if (!git.contains(x, is_folder) || git.contains_all_sources())
      return false;
    if (git.is_in_cache(x))
      return true;
    if (own.covers(x))
      return false;
    refused.insert(in_quotes(x.name));
    return true;
  };
  rules.ignores = [&](const file_source& x, bool is_folder) {
    auto out = is_ignored(x, is_folder);
    has_ignored |= out;
    return out;
  };
  std::erase_if(sources, [&](auto& x) {
    return !find_matched_folder(x, path, [&](auto& y) {
              return rules.ignores(y, true);
            }).empty();
  });
  auto out = scan_files(sources, rules);
  if (!out || !own.okay())
    return own.okay() ? out.error() : own.okay().error();
  if (of.gitignore() && !git.okay())
    return git.okay().error();
  if (!refused.empty())
    return usage_error(
      "git ignores " + some_names({refused.begin(), refused.end()})
      + "; leave such files out with --gitignore, or send them with "
        "--no-gitignore (in a definition, write gitignore = true or false); or "
        "list all that must stay here in a .coppiceignore");
  auto& scan_warnings = out.value().warnings;
  shorten_warnings(scan_warnings);
  warn_of_excluded_matches(path, sources, of, scan_warnings);
  if (of.gitignore() && !git.failed_folder().empty())
    scan_warnings.push_back(
      "git cannot run in " + in_quotes(git.failed_folder())
      + " (try 'git status' there), so only .gitignore files apply");
  if (has_ignored && std::ranges::all_of(out.value().files, [](auto& x) {
        return x.entry.kind() == proto::FileEntry::FOLDER;
      }))
    scan_warnings.push_back(
      "all files of the input " + in_quotes(path)
      + " are left out by .coppiceignore, --gitignore or --exclude-from");
  for (auto& x : out.value().files)
    x.may_grow = true;
  return out;
}

std::string warning_for_exclude(const std::string& pattern,
                                const std::filesystem::path& base) {
  auto about = "the exclude " + in_quotes(pattern);
  auto folder = std::filesystem::path{'/' + tidy_path(pattern)}.parent_path();
  std::error_code ignored;
  if (!stays_inside(tidy_path(pattern)) || pattern.starts_with("~/")
      || (pattern.starts_with('/') && exists(folder, ignored)
          && !exists(base / folder.relative_path(), ignored)))
    return about
           + " matches nothing; write the path that the file has in the task's "
             "folder";
  if (pattern.starts_with('!'))
    return about
           + " matches only names that begin with '!'; negated patterns work "
             "only in .coppiceignore and with --exclude-from";
  if (pattern.find_first_of(",|") != pattern.npos
      && !exists(base / tidy_path(pattern), ignored))
    return about
           + " is read as a single pattern; write a separate exclude for each "
             "pattern";
  return {};
}

} // namespace coppice
