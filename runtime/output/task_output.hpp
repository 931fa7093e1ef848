// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/output/output_step.hpp"
#include "runtime/output/tail_search.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace coppice {

/// The polling interval of a reader, shared by all tasks that it reads.
class output_pace {
public:
  /// Returns a request that waits briefly for the task *id* to end.
  proto::Request wait_for(const std::string& id) const;

  /// Records that a running task had no new output, which lengthens the wait.
  void slow_down() noexcept;

  /// Records new output, which resets the wait to its minimum.
  void speed_up() noexcept;

  /// Returns whether the reader has caught up with a task that had not ended.
  bool has_waited() const noexcept {
    return has_waited_;
  }

  /// Returns how long to wait before *node* is asked again for the output of an
  /// ended attempt; `nullopt` to give up. After a restart of a manager, workers
  /// need a moment to connect.
  std::optional<std::chrono::milliseconds>
  wait_for_node(const std::string& node);

  /// Records that a node has answered.
  void reset_node_retries() noexcept {
    tries_ = 0;
  }

private:
  static constexpr std::chrono::milliseconds min_poll_wait{20};

  std::chrono::milliseconds wait_ = min_poll_wait;
  bool has_waited_ = false;
  int tries_ = 0;
  std::set<std::string> absent_nodes_;
};

/// Reads the output of one task. Part of `output_reader`.
class task_output {
public:
  /// @param order Its *name* must be a task id.
  /// @param label Heading of the output; empty for none.
  task_output(output_order order, std::string label, output_pace& pace);

  proto::Request next() const;

  /// Handles the reply to `next`, and sets `ends` in *out* after the last one.
  /// @pre *x* is not an error, unless `is_reading` is true.
  void on_reply(const proto::Reply& x, output_step& out);

  /// Adds a note on missing output, below the heading.
  void add_gap(std::string why, output_step& out, uint64_t bytes = 0);

  /// Returns whether `next` asks for output.
  bool is_reading() const noexcept {
    return phase_ == phase::read;
  }

  /// Returns the attempt that is being read; 0 if that is not known yet.
  uint32_t attempt() const noexcept {
    return attempt_;
  }

  /// Once reading has ended: returns the task if other tasks have its output,
  /// because it has jobs or pieces, or was reused.
  const std::optional<proto::Task>& indirect() const noexcept {
    return indirect_;
  }

  /// Once reading has ended: returns whether no node ever ran the task.
  bool never_ran() const noexcept {
    return never_ran_;
  }

private:
  enum class phase {
    /// Asks for output.
    read,
    /// Fetches the task, to find out why the node returned no output.
    inspect_task,
    /// Waits until there may be more output of this attempt.
    wait,
    /// Waits for another attempt, or the end of the task.
    between,
    /// Waits for the start of a later attempt, to see whether it resumes.
    origin,
  };

  enum class log_gap {
    none,
    /// Closes if a later attempt takes over the command, and with it the log.
    at_end,
    for_good,
  };

  /// What was shown since the task last started over.
  struct shown_log {
    bool has_output = false;
    log_gap gap = log_gap::none;
    /// The attempt that began the latest log, and the last one that wrote it.
    uint32_t first_attempt = 0;
    uint32_t attempt = 0;
    /// Offset up to which that log was shown with its streams.
    uint64_t shown = 0;
    /// Size of the data that is not void.
    uint64_t size = 0;
    /// Where the part of each later attempt begins, except for takeovers.
    std::map<uint32_t, uint64_t> starts;
  };

  // -- output -----------------------------------------------------------------

  void on_output(const proto::LogReply& x, output_step& out);

  void seek(const proto::Reply& x, output_step& out);

  void on_log(const proto::Reply& x, output_step& out);

  /// Skips what was shown already, if the attempt shares an earlier one's log.
  void select_log(const proto::LogReply& x);

  /// Adds the data of *x* from `offset_` to *end*.
  void add_data(output_item::kind what, const proto::LogReply& x, uint64_t end,
                output_step& out);

  /// Adds what is new in *x*.
  void print(const proto::LogReply& x, output_step& out);

  void add(output_item x, output_step& out);

  /// Adds a remark about the attempt to *out*, unless the output has a label.
  void remark(const char* what, output_step& out) const;

  // -- the task ---------------------------------------------------------------

  void on_task(const proto::Task& x, output_step& out);

  void on_origin(const proto::Task& x, output_step& out);

  /// Voids the data that followed the checkpoint from which an attempt resumes.
  void rewind_to(const proto::OutputMark& x, output_step& out);

  void on_unstarted(const proto::Task& x, output_step& out);

  /// Uses the task's state to decide why the node returned no output.
  void on_inspected_task(const proto::Task& x, output_step& out);

  /// The node has no file: nobody wrote any output, or it was removed.
  void on_missing(const proto::Task& x, const proto::Attempt& attempt,
                  output_step& out);

  /// The node is unreachable; the managers may have the end of the output.
  void on_absent(const proto::Task& x, const proto::Attempt& attempt,
                 output_step& out);

  // -- transitions ------------------------------------------------------------

  /// Waits for more output of a running attempt, or ends if not following.
  void catch_up(output_step& out);

  void end_attempt(output_step& out);

  /// Gives up on the rest of the attempt's output.
  void abandon_attempt_output(const proto::Task& x, error why,
                              output_step& out);

  /// @pre *x* has a later attempt.
  void begin_next_attempt(const proto::Task& x, output_step& out);

  void end_without_run(const proto::Task& x, output_step& out);

  std::string attempt_name() const;

  output_order order_;
  std::string label_;
  output_pace* pace_;
  phase phase_ = phase::read;
  uint32_t attempt_;
  uint64_t offset_ = 0;
  shown_log log_;
  std::optional<conversation<tail_start>> tail_;
  /// Heading that is due before the next output.
  std::string heading_;
  /// The last reply in which the node returned no output.
  proto::Reply failed_read_;
  /// Whether the output was requested again after the attempt was seen to have
  /// started, or to have ended.
  bool reread_after_start_ = false;
  bool reread_after_end_ = false;
  std::optional<proto::Task> indirect_;
  bool never_ran_ = false;
};

} // namespace coppice
