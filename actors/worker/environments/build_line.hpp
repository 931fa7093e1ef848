// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/worker/launcher_link.hpp"

#include <functional>

namespace coppice {

/// Runs a command, and blocks until it has ended. Kills it once the second
/// argument returns true.
using command_runner = std::function<result<proto::CommandExited>(
  proto::StartCommand, const std::function<bool()>&)>;

/// Lets an actor's background threads run build commands through the launcher.
/// These commands end when the node's process does.
class build_line {
public:
  build_line(caf::actor_system& sys, const launcher_actor& launcher);

  build_line(const build_line&) = delete;

  build_line& operator=(const build_line&) = delete;

  ~build_line();

  /// Returns the function with which a thread runs commands. The function may
  /// outlive this object.
  command_runner runner() const;

private:
  caf::actor relay_;
};

} // namespace coppice
