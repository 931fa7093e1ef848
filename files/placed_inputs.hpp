// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"

#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Knows which inputs of a command with `--resume` are still as they were
/// placed. A file in the attempt's folder keeps that for the next incarnation.
/// Blocks on the disk.
class placed_inputs {
public:
  /// Notes the stamps of *inputs* in the working folder. Returns once any
  /// further write would change a stamp.
  /// @param overlaid Paths at which the command's own files have been placed.
  static void record(const attempt_context& at, const manifest& inputs,
                     const std::set<std::string>& overlaid);

  /// @param folder The folder of an attempt.
  explicit placed_inputs(const std::filesystem::path& folder);

  /// @param path Relative to the working folder.
  /// @param stamp With the ctime.
  bool contains(std::string_view path, const file_stamp& stamp) const;

private:
  /// Hashes of paths with their stamps, sorted.
  std::vector<uint64_t> hashes_;
};

/// Turns a path in a checkpoint into one in the working folder.
std::string path_in_work(std::string_view path);

} // namespace coppice
