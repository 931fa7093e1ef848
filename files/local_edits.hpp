// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/target_folder.hpp"
#include "runtime/files/manifest.hpp"

#include <sys/stat.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>

namespace coppice {

/// From which task a file was fetched, and when, by the managers' clock.
struct fetch_record {
  std::string task;
  int64_t at_ms = 0;
};

/// Returns nothing unless *file* was fetched, and has not changed since.
std::optional<fetch_record> find_fetch_record(const std::filesystem::path& file,
                                              const struct stat& info);

/// Protects a user's files while those of a task are fetched over them. A file
/// that has changed since the submit is renamed to NAME.local, NAME.local2 and
/// so on. `sdk/python/coppice/_edits.py` follows the same rules.
struct local_edits {
  /// Renames the file that the draft will replace, unless it is unchanged or
  /// has the draft's content. See `target_folder::make_way`.
  bool make_way(const entry_place& at, const std::string& path) const;

  /// Marks files as fetched, so that a later fetch does not take them for
  /// edits. Without extended attributes, that fetch keeps more copies.
  void mark_as_fetched(const manifest& xs) const;

  /// The folder that is written to.
  std::filesystem::path folder;

  std::string task;

  /// When the task was submitted, and the present, by the managers' clock.
  int64_t submitted_ms = 0;
  int64_t now_ms = 0;

  /// When the task was submitted, by this machine's clock; absent: unknown.
  std::optional<int64_t> local_submit_ms;

  /// The inputs that were sent from *folder*.
  manifest inputs{};

  /// Called with the old and the new path of each file that is kept.
  std::function<void(const std::string&, const std::string&)> on_kept{};

private:
  bool has_changed(const entry_place& at, const std::string& path,
                   const struct stat& file) const;
};

} // namespace coppice
