// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <chrono>
#include <string>

namespace coppice {

/// Finds out why the task that a user waits for does not run.
class wait_reasons {
public:
  explicit wait_reasons(std::string id) : id_(std::move(id)) {}

  /// Queries the cluster if a poll is due: first after 3 s, then with backoff.
  /// @returns A line for the user if there is a new reason; otherwise empty.
  std::string news(context& ctx);

private:
  using clock = std::chrono::steady_clock;

  std::string id_;
  clock::duration poll_delay_ = std::chrono::seconds{3};
  clock::time_point next_poll_at_ = clock::now() + poll_delay_;
  /// The last line that `news` returned, so that it is not repeated.
  std::string last_line_;
};

} // namespace coppice
