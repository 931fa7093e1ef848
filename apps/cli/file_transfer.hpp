// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "files/file_access.hpp"
#include "runtime/text/transfer_meter.hpp"

#include <chrono>
#include <string>

namespace coppice {

/// An upload or download by a CLI command. Shows progress on standard error
/// after the first second: as one updating line on a terminal, and otherwise as
/// a new line every five seconds.
class file_transfer {
public:
  /// @param what Label of the progress line, such as "sending data.csv"; empty
  ///             to show no progress.
  /// @param product The product that is charged for uploaded files.
  file_transfer(context& ctx, std::string what, std::string_view product = {});

  file_transfer(const file_transfer&) = delete;

  file_transfer& operator=(const file_transfer&) = delete;

  ~file_transfer();

  const file_access& access() const {
    return access_;
  }

  /// Prints why the transfer failed, and returns the matching exit code.
  exit_code fail(const error& why);

private:
  void show_progress(uint64_t done, uint64_t all);

  void clear_line();

  context& ctx_;

  std::string label_;

  file_access access_;

  /// Earliest time at which to print progress again.
  std::chrono::steady_clock::time_point show_at_;

  transfer_meter meter_;
  /// The terminal shows a progress line that must be erased before other
  /// output.
  bool has_open_line_ = false;

  /// No manager has answered a request.
  bool is_unanswered_ = false;
};

} // namespace coppice
