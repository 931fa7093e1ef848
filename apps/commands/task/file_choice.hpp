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
  /// The attempt's folder on its node, if the files are not in the store.
  std::optional<attempt_folder> folder{};
  /// Some of the requested outputs are missing from *files*.
  bool is_partial = false;

  /// The content of the only file, if that is a checkpoint without a tree.
  std::optional<std::string> data{};

  /// Pieces and jobs whose files are only on their nodes; see `task_outputs`.
  std::vector<proto::OutputsReply::Part> unstored{};
};

/// Selects the outputs, attempt files or checkpoint that *what* asks for. Warns
/// if the task has not succeeded.
/// @param overflow Receives outputs in batches if there are very many.
/// @returns `not_found` if there are no such files.
result<file_choice> choose_files(context& ctx, const file_access& how,
                                 const get_options& what,
                                 const output_sink& overflow);

/// Names the files that a task without declared outputs has left, if it has.
void name_undeclared_files(context& ctx, const std::string& id);

} // namespace coppice
