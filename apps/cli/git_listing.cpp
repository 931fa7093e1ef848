// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/git_listing.hpp"

#include "runtime/os/other_programs.hpp"

#include <sstream>

namespace coppice {

namespace fs = std::filesystem;

namespace {

std::optional<std::string> ask_git(const fs::path& folder,
                                   const std::vector<std::string>& command) {
  // A hook of git has variables for its own repository, and fsmonitor would let
  // a downloaded repository start a program.
  std::vector<std::string> words{
    "env",  "-uGIT_DIR", "-uGIT_WORK_TREE",     "-uGIT_INDEX_FILE", "git", "-C",
    folder, "-c",        "core.fsmonitor=false"};
  words.insert(words.end(), command.begin(), command.end());
  return output_of_program(std::move(words));
}

/// Returns *x* up to its last slash. `parent_path` would cost more than a stat.
std::string folder_part_of(const fs::path& x) {
  return x.native().substr(0, x.native().rfind('/') + 1);
}

/// Splits the output of `git ls-files -z`.
std::vector<fs::path> paths_in(const std::string& text) {
  std::vector<fs::path> out;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line, '\0');)
    out.emplace_back(line.substr(0, line.find_last_not_of('/') + 1));
  return out;
}

} // namespace

std::optional<bool> git_listing::decide(const fs::path& path) {
  auto [folder, is_new] = real_folders_.try_emplace(folder_part_of(path));
  if (std::error_code ignored; is_new) {
    folder->second = fs::canonical(folder->first + '.', ignored);
    include(folder->second);
  }
  if (decisions_.empty())
    return std::nullopt;
  auto found = decisions_.find(folder->second / path.filename());
  return found == decisions_.end() ? std::nullopt
                                   : std::optional{found->second};
}

bool git_listing::is_ignored_without_git(const fs::path& path, bool is_folder) {
  if (patterns_.empty())
    return false;
  auto real = real_folders_[folder_part_of(path)] / path.filename();
  for (auto top = real; top.has_relative_path();) {
    top = top.parent_path();
    if (auto found = patterns_.find(top); found != patterns_.end())
      if (auto decision = found->second.decide(
            {real, real.lexically_relative(top)}, is_folder))
        return *decision;
  }
  return false;
}

result<> git_listing::okay() const {
  for (auto& [top, x] : patterns_)
    COPPICE_TRY(x.okay());
  return ok();
}

void git_listing::include(const fs::path& folder) {
  for (auto x = folder; !listed_folders_.contains(x); x = x.parent_path()) {
    if (std::error_code ignored; fs::exists(x / ".git", ignored))
      return list(folder, x);
    if (!x.has_relative_path())
      return;
  }
}

void git_listing::list(const fs::path& folder, const fs::path& top) {
  listed_folders_.insert(folder);
  auto tracked = ask_git(folder, {"ls-files", "-z"});
  if (!tracked) {
    failed_folder_ = folder;
    patterns_.try_emplace(top, ".gitignore", top);
    return;
  }
  // A folder that is ignored itself can only have been named as an input.
  std::error_code ignored;
  if (fs::exists(folder / ".git", ignored)
      || !ask_git(folder, {"check-ignore", "-q", "--no-index", folder}))
    add_ignored(folder);
  for (auto& name : paths_in(*tracked))
    for (auto x = name; !x.empty(); x = x.parent_path())
      if (!decisions_.emplace(folder / x, false).second)
        break;
}

void git_listing::add_ignored(const fs::path& folder) {
  auto text = ask_git(folder, {"ls-files", "-z", "--others", "--ignored",
                               "--exclude-standard", "--directory"});
  if (!text)
    failed_folder_ = folder;
  for (auto& name : paths_in(text.value_or(""))) {
    decisions_[folder / name] = true;
    // Before its contents, git also lists a folder that has only ignored files.
    // Such a folder is not ignored itself.
    decisions_.erase(folder / name.parent_path());
  }
}

} // namespace coppice
