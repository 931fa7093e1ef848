// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/output/last_run_finder.hpp"
#include "runtime/output/output_step.hpp"
#include "runtime/output/task_output.hpp"
#include "runtime/request/task_path.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Checks the form of `output_order::name`.
/// @returns `ec::invalid_argument`
result<> check_output_name(std::string_view text);

/// Reads the output of a task, or that of all its jobs and pieces in their
/// order. Gives each byte once, and says where output is missing. Does no I/O:
/// the caller sends `next` and passes the reply on, until a step `ends`.
class output_reader {
public:
  /// @pre `check_output_name(order.name)`
  explicit output_reader(output_order order);

  output_reader(const output_reader&) = delete;

  output_reader& operator=(const output_reader&) = delete;

  /// Returns what to ask next.
  proto::Request next() const;

  /// Handles the reply to that, which may be a refusal.
  output_step on_reply(const proto::Reply& x);

  /// Returns whether it has caught up with a task that had not ended.
  bool has_waited() const noexcept {
    return pace_.has_waited();
  }

  /// Returns the attempt that is being read; 0 for a task with parts.
  uint32_t attempt() const noexcept {
    return task_ && levels_.empty() ? task_->attempt() : 0;
  }

private:
  /// A distributed job or a run whose parts are being read.
  struct level {
    std::string id;
    /// Heading of its parts, without their own names.
    std::string label;
    /// Number of parts that have not had their turn.
    uint32_t left = 0;
    /// Its state before *parts* were listed.
    bool has_ended = false;
    /// The last part that has had its turn.
    std::string after{};
    std::deque<proto::Task> parts{};
    /// Whether a list would show parts behind *parts*.
    bool has_more = true;
  };

  proto::Request question() const;

  void on_run_reply(const proto::Reply& x, output_step& out);

  /// Begins to look for the task that *path* names.
  void find(std::string path, output_step& out);

  /// Begins to read that task, if it is known.
  void begin_if_found(output_step& out);

  void begin(std::string id);

  void on_task_reply(const proto::Reply& x, output_step& out);

  /// Continues with the parts of the task that was named.
  void open_whole(const proto::Task& x, output_step& out);

  void enter(const proto::Task& x, std::string label);

  void on_level_reply(const proto::Reply& x, output_step& out);

  /// Goes to the next part that may have output, as far as the lists reach.
  void walk(output_step& out);

  void begin_part(const proto::Task& x);

  void end_walk(output_step& out) const;

  output_order order_;
  output_pace pace_;

  // The first of these that is set has the open question.
  std::optional<last_run_finder> run_;
  std::optional<path_finder> path_;
  std::optional<task_output> task_;
  std::vector<level> levels_;

  /// Heading of the part that `task_` reads.
  std::string label_;
  bool has_output_ = false;
  /// Number of parts whose output could not be read to its end.
  uint64_t incomplete_ = 0;
};

} // namespace coppice
