// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"

#include <sys/types.h>

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

struct file_owner {
  uid_t user = 0;
  gid_t group = 0;
};

/// Where an entry is written.
struct entry_place {
  int dir = -1;
  std::string name;
  /// Temporary name until the entry is complete.
  std::string draft;
};

/// A folder that a tree is written to. It never follows a link below itself,
/// whether from the tree or already there, so nothing is written outside it.
class target_folder {
public:
  /// Opens *path*, and creates it if need be.
  /// @param owner Becomes the owner of everything created below *path*.
  static result<target_folder> open(const std::filesystem::path& path,
                                    std::optional<file_owner> owner);

  /// Returns a descriptor of the folder *path*, valid until the next call.
  /// Creates what is missing.
  /// @pre *path* is empty, or `is_inner_path`.
  result<int> enter(std::string_view path);

  /// Returns a descriptor of the folder itself.
  int top() const {
    return top_.get();
  }

  /// Changes the owner of *name* in the folder *dir* to the configured owner.
  /// @returns False, with `errno`, if that fails.
  bool give(int dir, const char* name) const;

  /// Gives a complete draft its name, and replaces any file or link of that
  /// name. Removes the draft if that fails.
  result<> publish(const entry_place& at, const std::string& path) const;

  /// Makes all that was written durable.
  result<> sync() const;

  /// Returns the error for `errno`: `storage_failure` if a retry may succeed,
  /// otherwise `invalid_argument`.
  error cannot_write(std::string_view path) const;

  /// If set, `publish` calls this first. It may move the existing file aside.
  /// It returns false, with `errno`, if that fails.
  std::function<bool(const entry_place&, const std::string& path)> make_way;

private:
  target_folder() = default;

  std::filesystem::path path_;

  unique_fd top_;

  std::optional<file_owner> owner_;

  /// The folder that was entered last.
  std::string current_path_;
  unique_fd current_;
};

} // namespace coppice
