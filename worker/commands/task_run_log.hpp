// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/os/output_guard.hpp"
#include "runtime/os/unique_fd.hpp"

#include <filesystem>
#include <string_view>

namespace coppice {

/// Opens the log file of an attempt for appending; creates file and folder if
/// needed.
/// @returns `ec::system_failure` if it cannot be opened.
result<unique_fd> open_log_file(const std::filesystem::path& file);

/// Appends lines to the log file of an attempt, each with one write; creates
/// file and folder with the first. A log that cannot be written does no harm.
class task_log {
public:
  // -- constructors, destructors, and assignment operators --------------------

  task_log(std::filesystem::path file, const output_limits& limits);

  // -- modifiers --------------------------------------------------------------

  void write(std::string_view line);

  // -- properties -------------------------------------------------------------

  bool is_open() const {
    return static_cast<bool>(fd_);
  }

private:
  // -- member variables -------------------------------------------------------

  std::filesystem::path file_;

  unique_fd fd_;

  output_guard guard_;

  /// Bytes written since the last check of the file size.
  size_t written_ = 0;
};

} // namespace coppice
