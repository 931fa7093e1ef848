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

  /// Asks the cluster after 3 s, and then less and less often.
  /// @returns A line for the user if there is a new reason; otherwise nothing.
  std::string news(context& ctx);

private:
  using clock = std::chrono::steady_clock;

  std::string id_;
  clock::duration pause_ = std::chrono::seconds{3};
  clock::time_point due_ = clock::now() + pause_;
  std::string told_;
};

} // namespace coppice
