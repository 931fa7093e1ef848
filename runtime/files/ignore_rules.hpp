// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// The patterns of files such as .gitignore, by git's rules. Pure.
class ignore_rules {
public:
  /// Adds the lines of a file in UTF-8. Later rules override earlier ones.
  /// @returns The number of the first pattern line in another encoding, or 0.
  size_t add(std::string_view text);

  /// Returns whether *path* is ignored according to the last matching pattern;
  /// `nullopt` if none matches. Does not check parent folders.
  std::optional<bool> judge(std::string_view path, bool is_folder) const;

  size_t size() const {
    return rules_.size();
  }

private:
  struct rule {
    /// For `fnmatch`, one for each part of a path; "**" is any number of parts.
    std::vector<std::string> parts;
    bool is_exception = false;
    bool needs_folder = false;
  };

  void add_line(std::string_view line);

  std::vector<rule> rules_;
};

} // namespace coppice
