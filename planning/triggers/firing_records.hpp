// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/batch.hpp"

#include <deque>

namespace coppice {

/// What the trigger planner must write to the log before it plans more: backlog
/// changes, repeated events, and firings that it gave up. The records are split
/// into commands that each fit into a log entry.
class firing_records {
public:
  explicit firing_records(batch_limit limit) : limit_(limit), room_(limit) {
    // nop
  }

  void add(const proto::BacklogChange& x) {
    *command_for(x.ByteSizeLong()).add_backlog() = x;
  }

  void add(const proto::NodeFiring& x) {
    *command_for(x.ByteSizeLong()).add_put_firings() = x;
  }

  void add(const proto::NoteCommand& x) {
    *command_for(x.ByteSizeLong()).add_events() = x;
  }

  void add(const proto::LastRun& x) {
    *command_for(x.ByteSizeLong()).add_last_runs() = x;
  }

  bool empty() const {
    return commands_.empty();
  }

  /// Returns the next command to propose. Later records go into a new command.
  /// @pre `!empty()`
  const proto::DefinitionCommand& seal_first() {
    room_ = batch_room{limit_};
    return commands_.front();
  }

  /// Removes the command that `seal_first` returned, once it is durable.
  void pop() {
    commands_.pop_front();
  }

private:
  proto::DefinitionCommand& command_for(size_t bytes) {
    return room_.begins_batch(bytes) ? commands_.emplace_back()
                                     : commands_.back();
  }

  batch_limit limit_;

  /// Space left in the last command.
  batch_room room_;

  std::deque<proto::DefinitionCommand> commands_;
};

} // namespace coppice
