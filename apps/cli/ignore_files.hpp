// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_scan.hpp"
#include "runtime/files/ignore_rules.hpp"

#include <map>

namespace coppice {

/// Reads a file of at most 1 MiB and 10,000 patterns.
result<> read_ignore_file(const std::filesystem::path& file, ignore_rules& out);

/// The files of one name, such as .coppiceignore, in the folders of an input.
class ignore_files {
public:
  /// @param base Has the one for the top of the tree.
  /// @param others Count where no such file has a match.
  ignore_files(const char* name, std::filesystem::path base,
               std::vector<const ignore_rules*> others = {})
    : name_(name),
      base_(std::move(base)),
      others_(std::move(others)) {}

  /// Returns whether *x* is left out, apart from the folders above it;
  /// `nullopt` if no pattern matches it.
  std::optional<bool> decide(const file_source& x, bool is_folder);

  /// Whether there is a file of that name, even if it is empty.
  bool has_found() const {
    return has_found_;
  }

  /// Why a file could not be read.
  const result<>& okay() const {
    return okay_;
  }

private:
  const ignore_rules& rules_in(const file_source& folder);

  const char* name_;
  std::filesystem::path base_;
  std::vector<const ignore_rules*> others_;
  std::map<std::string, ignore_rules> by_folder_;
  bool has_found_ = false;
  result<> okay_ = ok();
};

} // namespace coppice
