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

/// Reads the output of a task, or that of all its jobs and pieces in order.
/// Returns each byte once, and reports where output is missing. Does no I/O:
/// the caller sends `next` and passes the reply to `on_reply`, until a step
/// `ends`.
class output_reader {
public:
  /// @pre `check_output_name(order.name)`
  explicit output_reader(output_order order);

  output_reader(const output_reader&) = delete;

  output_reader& operator=(const output_reader&) = delete;

  /// Returns the next request to send.
  proto::Request next() const;

  /// Handles the reply to `next`, which may be an error.
  output_step on_reply(const proto::Reply& x);

  /// Returns whether the reader has caught up with a task that had not ended.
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
    /// The common prefix of the headings of its jobs or pieces.
    std::string label;
    /// Number of jobs or pieces that have not been read yet.
    uint32_t left = 0;
    /// Whether the task had ended before *parts* were listed.
    bool has_ended = false;
    /// Id of the last job or piece that was read.
    std::string after{};
    std::deque<proto::Task> parts{};
    /// Whether another list request may return more parts after *parts*.
    bool has_more = true;
  };

  /// Returns the next request, without the node that it must be sent to.
  proto::Request unrouted_request() const;

  void on_run_reply(const proto::Reply& x, output_step& out);

  /// Begins to look for the task that *path* names.
  void find(std::string path, output_step& out);

  /// Begins to read the task once `path_` has resolved its id.
  void begin_if_found(output_step& out);

  void begin(std::string id);

  void on_task_reply(const proto::Reply& x, output_step& out);

  /// Continues with the parts of the task that was named.
  void open_parent(const proto::Task& x, output_step& out);

  void enter(const proto::Task& x, std::string label);

  void on_level_reply(const proto::Reply& x, output_step& out);

  /// Advances to the next job or piece that may have output, among those listed
  /// so far.
  void walk(output_step& out);

  void begin_part(const proto::Task& x);

  void end_walk(output_step& out) const;

  output_order order_;
  output_pace pace_;

  // The pending request belongs to the first of these members that is set.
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
