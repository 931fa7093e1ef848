// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_scan.hpp"
#include "runtime/files/ignore_rules.hpp"

#include <map>
#include <set>

namespace coppice {

/// Adds the patterns of an ignore file to *out*. The file may have at most 1
/// MiB and 10,000 patterns.
result<> read_ignore_file(const std::filesystem::path& file, ignore_rules& out);

/// Applies all ignore files with a given name, such as .coppiceignore, that are
/// in the folders of an input.
class ignore_files {
public:
  /// @param base The folder that holds the top-level ignore file.
  /// @param others Fallback rules for paths that no ignore file matches.
  ignore_files(const char* name, std::filesystem::path base,
               std::vector<const ignore_rules*> others = {})
    : name_(name),
      base_(std::move(base)),
      others_(std::move(others)) {}

  /// Returns whether *x* is ignored, or `nullopt` if no pattern matches it.
  /// Does not check whether a parent folder is ignored.
  std::optional<bool> decide(const file_source& x, bool is_folder);

  /// Returns whether a folder above *x* has an ignore file, even an empty one.
  bool covers(file_source x);

  /// Returns the first error from reading an ignore file, if any.
  const result<>& okay() const {
    return okay_;
  }

private:
  const ignore_rules& rules_in(const file_source& folder);

  const char* name_;
  std::filesystem::path base_;
  std::vector<const ignore_rules*> others_;
  std::map<std::string, ignore_rules, std::less<>> by_folder_;
  std::set<std::string> folders_with_file_;
  /// The first error in reading an ignore file, if any.
  result<> okay_ = ok();
};

} // namespace coppice
