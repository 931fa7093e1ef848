// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/git_listing.hpp"

#include "apps/cli/other_programs.hpp"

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

} // namespace

std::optional<bool> git_listing::decide(const fs::path& path) {
  auto [folder, is_new] = real_folders_.try_emplace(path.parent_path());
  if (std::error_code ignored; is_new) {
    folder->second = fs::canonical(folder->first / ".", ignored);
    include(folder->second);
  }
  auto found = decisions_.find(folder->second / path.filename());
  return found == decisions_.end() ? std::nullopt
                                   : std::optional{found->second};
}

void git_listing::include(const fs::path& folder) {
  for (auto x = folder; !listed_folders_.contains(x); x = x.parent_path()) {
    if (std::error_code ignored; fs::exists(x / ".git", ignored))
      return list(folder);
    if (!x.has_relative_path())
      return;
  }
}

void git_listing::list(const fs::path& folder) {
  listed_folders_.insert(folder);
  auto text
    = ask_git(folder, {"ls-files", "-zt", "--cached", "--others", "--ignored",
                       "--exclude-standard", "--directory"});
  // Deep inside an ignored folder, only the listing fails.
  if (!text && !ask_git(folder, {"rev-parse", "--git-dir"}))
    failed_folder_ = folder;
  std::istringstream lines{text.value_or("")};
  for (std::string line; std::getline(lines, line, '\0') && line.size() > 2;) {
    auto is_tracked = line[0] != '?';
    const fs::path name = line.substr(2, line.find_last_not_of('/') - 1);
    decisions_[folder / name] = !is_tracked;
    // Before its contents, git also lists a folder that has only ignored files.
    // Such a folder is not ignored itself.
    for (auto x = name.parent_path(); !x.empty(); x = x.parent_path())
      if (is_tracked)
        decisions_[folder / x] = false;
      else if (auto i = decisions_.find(folder / x);
               i != decisions_.end() && i->second)
        decisions_.erase(i);
  }
}

} // namespace coppice
