// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/ignore_files.hpp"

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace coppice {

/// Asks git which files it ignores. Only git knows the tracked files, and all
/// places where it finds patterns.
class git_listing {
public:
  /// Returns true if git ignores *path*, and false if it tracks that file, or a
  /// file in that folder. Otherwise returns `nullopt`, also for what is inside
  /// an ignored folder.
  std::optional<bool> decide(const std::filesystem::path& path);

  /// If git could not run in the repository of *path*, applies the .gitignore
  /// files from the top of that repository down. Call `decide` first.
  bool is_ignored_without_git(const std::filesystem::path& path,
                              bool is_folder);

  /// Returns a folder of a repository in which git could not run; empty if
  /// there is none.
  const std::string& failed_folder() const {
    return failed_folder_;
  }

  /// Returns the first error from reading a .gitignore in place of git, if any.
  result<> okay() const;

private:
  /// Lists *folder* if it is in a repository, unless a listing includes it.
  void include(const std::filesystem::path& folder);

  void list(const std::filesystem::path& folder,
            const std::filesystem::path& top);

  void add_ignored(const std::filesystem::path& folder);

  /// The real path of each folder that `decide` has seen.
  std::map<std::string, std::filesystem::path> real_folders_;
  std::set<std::filesystem::path> listed_folders_;
  std::map<std::filesystem::path, bool> decisions_;
  std::string failed_folder_;
  /// By the top folder of each repository in which git could not run.
  std::map<std::filesystem::path, ignore_files> patterns_;
};

} // namespace coppice
