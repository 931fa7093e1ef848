// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/git_listing.hpp"
#include "apps/cli/ignore_files.hpp"

namespace coppice {

/// Returns the absolute path of *x*, without dots or a final slash.
std::filesystem::path plain_path_of(const file_source& x);

/// The files of one input that git ignores.
class gitignored_files {
public:
  /// @param base The folder that holds the top-level .gitignore.
  /// @param sources What the input names.
  gitignored_files(std::filesystem::path base, std::vector<file_source> sources)
    : patterns_(".gitignore", std::move(base)),
      sources_(std::move(sources)) {}

  /// Returns whether git ignores *x*. Does not check its parent folders.
  bool contains(const file_source& x, bool is_folder);

  /// Returns whether git ignores all that the input names. The user then means
  /// ignored files.
  bool contains_all_sources();

  /// Returns whether *x* is a cache or a virtual environment, or is inside one
  /// that the user has not named.
  bool is_in_cache(file_source x) const;

  /// Returns the first error from reading a .gitignore, if any.
  result<> okay() const {
    return patterns_.okay() ? listing_.okay() : patterns_.okay();
  }

  /// @copydoc git_listing::failed_folder
  const std::string& failed_folder() const {
    return listing_.failed_folder();
  }

private:
  ignore_files patterns_;
  git_listing listing_;
  std::vector<file_source> sources_;
  std::optional<bool> contains_all_sources_;
};

} // namespace coppice
