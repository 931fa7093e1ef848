// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/output/output_step.hpp"
#include "runtime/output/tail_search.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace coppice {

/// How a reader waits; shared by all tasks that it reads.
class output_pace {
public:
  /// Returns a question that waits a moment for the end of a task.
  proto::Request wait_for(const std::string& id) const;

  /// Records that a task goes on without new output. The waits grow.
  void slow_down() noexcept;

  /// Records new output.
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
  void forgive() noexcept {
    tries_ = 0;
  }

private:
  static constexpr std::chrono::milliseconds shortest_wait{20};

  std::chrono::milliseconds wait_ = shortest_wait;
  bool has_waited_ = false;
  int tries_ = 0;
  std::set<std::string> absent_nodes_;
};

/// Reads the output of one task. Part of `output_reader`.
class task_output {
public:
  /// @param order Its *name* is an id.
  /// @param label Heading of the output; empty for none.
  task_output(output_order order, std::string label, output_pace& pace);

  proto::Request next() const;

  /// Handles the reply to that, and sets `ends` in *out* after the last one.
  /// @pre *x* is no refusal, unless it `is_reading`.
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

  /// After the end: the task, if it has jobs or pieces instead of output.
  const std::optional<proto::Task>& whole() const noexcept {
    return whole_;
  }

  /// After the end: whether there is no output because no node ran the task.
  bool never_ran() const noexcept {
    return never_ran_;
  }

private:
  enum class phase {
    /// Asks for output.
    read,
    /// Asks for the task, because the node has not shown the output.
    look,
    /// Waits until there may be more output of this attempt.
    wait,
    /// Waits for another attempt, or the end of the task.
    between,
  };

  // -- output -----------------------------------------------------------------

  void on_output(const proto::LogReply& x, output_step& out);

  void seek(const proto::LogReply& x, output_step& out);

  /// Adds what is new in *x*.
  void print(const proto::LogReply& x, output_step& out);

  void add(output_item x, output_step& out);

  void remark(const char* what, output_step& out) const;

  // -- the task ---------------------------------------------------------------

  void on_task(const proto::Task& x, output_step& out);

  void on_unstarted(const proto::Task& x, output_step& out);

  /// Decides what it means that the node has not shown the output.
  void on_look(const proto::Task& x, output_step& out);

  /// The node has no file: nobody wrote any output, or it was removed.
  void on_missing(const proto::Task& x, const proto::Attempt& attempt,
                  output_step& out);

  /// The node cannot be asked; the managers may have the end of the output.
  void on_absent(const proto::Task& x, const proto::Attempt& attempt,
                 output_step& out);

  // -- transitions ------------------------------------------------------------

  /// Continues at the present end of an attempt that goes on.
  void catch_up(output_step& out);

  void end_attempt(output_step& out);

  /// Gives up the rest of the attempt.
  void lose_attempt(const proto::Task& x, error why, output_step& out);

  void begin_next_attempt(output_step& out);

  void end_without_run(const proto::Task& x, output_step& out);

  std::string attempt_name() const;

  output_order order_;
  std::string label_;
  output_pace* pace_;
  phase phase_ = phase::read;
  uint32_t attempt_;
  uint64_t offset_ = 0;
  std::optional<tail_search> tail_;
  /// Heading that is due before the next output.
  std::string heading_;
  /// What came instead of output.
  proto::Reply excuse_;
  /// The attempt had begun, or ended, before its output was last asked for.
  bool asked_after_start_ = false;
  bool asked_after_end_ = false;
  std::optional<proto::Task> whole_;
  bool never_ran_ = false;
};

} // namespace coppice
