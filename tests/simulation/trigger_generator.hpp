// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "tests/simulation/trigger_history.hpp"

#include <cstdint>
#include <string>

namespace coppice::sim {

/// Draws the versions of one user's trigger. It starts a command or a flow, or
/// is part of a flow.
class trigger_generator {
public:
  explicit trigger_generator(uint32_t user);

  /// Changes the schedule, the calendar, one setting or only the command.
  /// @returns The command that applies the new version.
  proto::DefinitionCommand edit(trigger_state& x);

  /// Returns a command that removes the trigger.
  proto::DefinitionCommand removal() const;

  /// Returns one of the names of events that the trigger may wait for.
  std::string draw_event() const;

  const std::string& name() const {
    return name_;
  }

private:
  enum class form : uint8_t { command, own_flow, other_flow };

  void draw_times(proto::Schedule& out);

  void draw_setting(proto::Schedule& out) const;

  proto::TaskSpec draw_command(uint32_t version) const;

  proto::Flow draw_flow(uint32_t version) const;

  uint32_t user_;
  std::string name_;
  form form_;
  /// The flow's limit on concurrent runs.
  uint32_t max_runs_;
  /// No simulation lasts until the next due time.
  bool is_far_ = false;
  proto::Calendar holidays_;
};

} // namespace coppice::sim
