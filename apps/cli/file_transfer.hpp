// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "files/file_access.hpp"
#include "runtime/text/transfer_meter.hpp"

#include <chrono>
#include <string>

namespace coppice {

/// A transfer of a command. Shows its progress on standard error if it takes a
/// while: in one line on a terminal, else in a line now and then.
class file_transfer {
public:
  /// @param what Such as "sending data.csv"; empty to show nothing.
  /// @param product The one that is charged for what it stores.
  file_transfer(context& ctx, std::string what, std::string_view product = {});

  file_transfer(const file_transfer&) = delete;

  file_transfer& operator=(const file_transfer&) = delete;

  ~file_transfer();

  const file_access& access() const {
    return access_;
  }

  /// Reports why it has failed, and returns the exit code for that.
  exit_code fail(const error& why);

private:
  void show(uint64_t done, uint64_t all);

  void clear_line();

  context& ctx_;

  std::string what_;

  file_access access_;

  std::chrono::steady_clock::time_point show_at_;

  transfer_meter meter_;
  bool has_open_line_ = false;

  /// No manager has answered a request.
  bool is_unanswered_ = false;
};

} // namespace coppice
