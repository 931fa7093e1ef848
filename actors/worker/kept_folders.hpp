// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/folder_bounds.hpp"

#include <filesystem>
#include <map>
#include <optional>
#include <string>

namespace coppice {

/// Returns the name of the folder of an attempt.
std::string attempt_folder_name(const attempt_key& x);

std::optional<attempt_key> parse_folder_name(const std::string& name);

/// Moves the folder of an attempt that has just ended to its *place* in the
/// shelf.
/// @returns Whether that was possible.
bool shelve_folder(const std::filesystem::path& folder,
                   const std::filesystem::path& place);

/// Marks the folder of a success, which no later attempt needs.
void mark_as_succeeded(const std::filesystem::path& folder);

/// The folders of attempts that did not succeed, or that have left files which
/// are not outputs. Blocks on the disk.
class kept_folders {
public:
  /// Continues with those that are in *shelf*.
  explicit kept_folders(std::filesystem::path shelf);

  /// Takes the folder of an attempt that has ended.
  void add(const attempt_key& key, const std::filesystem::path& folder);

  /// Removes those that are beyond *bounds*.
  void prune(const folder_bounds& bounds);

  std::filesystem::path path_of(const attempt_key& key) const {
    return shelf_ / attempt_folder_name(key);
  }

private:
  /// Measures a folder in the shelf, or removes it if it has nothing of worth.
  void enter(const attempt_key& key);

  std::filesystem::path shelf_;

  std::map<attempt_key, kept_folder> all_;
};

} // namespace coppice
