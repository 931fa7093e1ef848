// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/current_actor.hpp"
#include "actors/supervise/supervisor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/scoped_actor.hpp>

#include <chrono>
#include <functional>
#include <string>
#include <vector>

namespace coppice {

/// The root of the supervision tree, for the thread that starts and stops the
/// node.
///
/// A part whose handle or state other parts depend on cannot be replaced: if it
/// ends, the root gives up, and the keeper restarts the process. The other
/// parts restart alone.
class node_tree {
public:
  using failure_handler = std::function<void(const caf::error&)>;

  /// @param whole Row of the node itself in the tree.
  /// @param stop_timeout How long one part may take to stop.
  /// @param on_give_up Called from another thread when a part or its supervisor
  ///                   has ended, possibly for both.
  node_tree(caf::actor_system& sys, proto::TreePart whole,
            std::chrono::milliseconds stop_timeout, failure_handler on_give_up);

  /// Returns the actor that answers for the tree.
  api_actor root() const {
    return root_;
  }

  /// Adds a part that cannot be replaced, or ends it if the node is stopping.
  /// Callable from any thread.
  /// @param has_parts Whether it reports parts of its own for the tree.
  template <class Handle>
  void hang(const std::string& name, const Handle& x, bool has_parts = false) {
    add(name, caf::actor_cast<caf::actor>(x), has_parts);
  }

  /// Starts a part that restarts alone.
  /// @param make Runs in the root, and so must not call this object.
  void supervise(const std::string& name, actor_maker make);

  /// Ignores the end of any part from now on.
  void close() {
    stop({});
  }

  /// Stops these parts, one after another, and skips those that do not exist.
  void stop(std::vector<std::string> names);

private:
  void add(const std::string& name, const caf::actor& x, bool has_parts);

  /// Returns why the root has not started *child*, if so.
  std::optional<error> start(supervised_child child);

  caf::actor_system& sys_;
  std::chrono::milliseconds stop_timeout_;

  failure_handler on_give_up_;
  supervisor_actor root_;
};

} // namespace coppice
