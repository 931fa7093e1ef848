// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The client's side of a job with `ExecPayload.terminal`.

#pragma once

#include "apps/cli/command.hpp"
#include "apps/commands/attach/terminal.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace coppice {

/// Makes *spec* an interactive job for the terminal of this process.
void make_interactive(proto::TaskSpec& spec);

bool is_interactive_job(context& ctx, const std::string& id);

/// Keeps the user in the terminal of a job until that ends. Create it before
/// the submit, so that Ctrl-C cannot leave a waiting job behind.
class terminal_user {
public:
  /// What a signal does before the job has started.
  enum interruption { cancel_waiting, leave_waiting };

  explicit terminal_user(context& ctx);

  ~terminal_user();

  terminal_user(const terminal_user&) = delete;
  terminal_user& operator=(const terminal_user&) = delete;

  /// @returns The exit code, as `run --follow` has it.
  exit_code use(const std::string& id, interruption how);

  /// Returns whether the job's command has ended by itself.
  bool has_exited() const {
    return has_exited_;
  }

private:
  using clock = std::chrono::steady_clock;

  /// Joins the terminal if it exists. Returns the exit code, unless the job
  /// must be checked again.
  std::optional<exit_code> join(const std::string& id);

  exit_code leave(const std::string& id, int signal, interruption how);

  exit_code conclude(const proto::Task& task);

  context& ctx_;
  signal_pipe signals_;
  /// When the cluster last answered about a waiting job, or the terminal was
  /// lost.
  clock::time_point contact_at_ = clock::now();
  enum class phase { waiting, lost, ending } phase_ = phase::waiting;
  bool has_exited_ = false;
};

} // namespace coppice
