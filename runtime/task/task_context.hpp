// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"
#include "runtime/task/task_id.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coppice {

/// Maximum size of a checkpoint. A task with a larger one stores it itself, and
/// saves its location as the checkpoint.
inline constexpr size_t max_checkpoint_bytes = size_t{16} << 20;

/// The result of an attempt, for users and for the task that comes next.
struct task_result {
  task_result() = default;

  // A function may return its text directly.
  task_result(std::string x) : text(std::move(x)) {} // NOLINT
  task_result(const char* x) : text(x) {}            // NOLINT

  /// At most 16 KiB of UTF-8. Any other text is lost, which fails a job that
  /// uses it.
  std::string text;
};

/// Thrown by a task function to end the attempt as failed.
class task_failure : public std::runtime_error {
public:
  /// @param code For programs; what `RetryPolicy.final_errors` names.
  /// @param message For users; at most 4 KiB.
  task_failure(std::string code, const std::string& message)
    : std::runtime_error(message),
      code_(std::move(code)) {}

  const std::string& code() const noexcept {
    return code_;
  }

private:
  std::string code_;
};

/// Thrown by blocking functions of a context when the attempt must stop. A task
/// function lets it pass.
class task_stopped : public std::runtime_error {
public:
  task_stopped() : std::runtime_error("the attempt was told to stop") {}
};

/// What the code of a task can learn about its attempt, and report.
///
/// Belongs to the thread that runs the attempt, and is destroyed when the task
/// function returns.
class task_context {
public:
  virtual ~task_context() = default;

  // -- the attempt ------------------------------------------------------------

  virtual const proto::TaskSpec& spec() const = 0;

  virtual task_id id() const = 0;

  /// Returns the number of this attempt, from 1.
  virtual uint32_t attempt() const = 0;

  /// Returns the last checkpoint of an earlier attempt, or `nullopt`.
  virtual const std::optional<std::string>& last_checkpoint() const = 0;

  /// Returns whether the attempt must stop. Check often; if the kind is
  /// exclusive, before each step that must not overlap with another attempt.
  virtual bool cancelled() const = 0;

  /// Returns whether to save a checkpoint soon: the node is being drained or
  /// regenerated, and the next attempt continues elsewhere from there. Until
  /// then the attempt runs on.
  virtual bool checkpoint_wanted() const = 0;

  // -- what it says -----------------------------------------------------------

  /// Reports the total progress, 0 to 100, for a task without stages.
  /// @param message For users; at most 1 KiB, empty keeps the last one.
  virtual void progress(double percent, std::string_view message = {}) = 0;

  /// Announces a part of the work. Its share of the whole is its weight
  /// relative to its siblings.
  /// @param path Name of the stage; `a/b` is part `b` of stage `a`.
  virtual void add_stage(std::string_view path, double weight = 1) = 0;

  /// Reports the progress of the stage at *path*, 0 to 100.
  virtual void stage(std::string_view path, double percent,
                     std::string_view message = {}) = 0;

  /// Saves *bytes* for the next attempt; returns when they are durable.
  /// @throws task_stopped if the attempt must stop.
  /// @throws task_failure if they are more than `max_checkpoint_bytes`.
  virtual void checkpoint(std::string bytes) = 0;

  /// Appends *line* to the log of the attempt.
  virtual void log(std::string_view line) = 0;

  /// Sleeps for *pause*, or until the attempt must stop.
  /// @returns `!cancelled()`
  virtual bool sleep_for(std::chrono::nanoseconds pause) = 0;
};

/// The code of a kind of task. Runs in a thread of its own.
///
/// An exception fails the attempt: a `task_failure` with its code, any other
/// with the code "exception".
using task_function = std::function<task_result(task_context&)>;

/// A kind of task that a worker can run.
struct task_kind {
  /// Name, and defaults for what a spec leaves out.
  proto::KindInfo info;

  /// Empty for the kinds that the EXECUTOR runs itself.
  task_function run;
};

} // namespace coppice
