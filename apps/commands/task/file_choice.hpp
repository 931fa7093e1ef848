// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/commands/task/get.hpp"
#include "files/folder_fetcher.hpp"
#include "files/task_outputs.hpp"

#include <optional>

namespace coppice {

/// The files that `files` lists and `get` fetches.
struct file_choice {
  manifest files;
  /// Where they are, if not in the store.
  std::optional<attempt_folder> folder{};
  /// They are only some of the outputs that were asked for.
  bool is_partial = false;

  /// The content of the only file, if that is a checkpoint without a tree.
  std::optional<std::string> data{};
};

/// Warns if they are not the outputs of a success.
/// @returns `not_found` if there are none.
result<file_choice> choose_files(context& ctx, const file_access& how,
                                 const get_order& what,
                                 const output_sink& overflow);

} // namespace coppice
