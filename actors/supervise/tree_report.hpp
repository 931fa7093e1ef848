// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"

#include <caf/actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace coppice {

/// A part of a node, as known to the actor that started it.
struct known_part {
  /// Lacks what only the part itself knows.
  proto::TreePart row{};
  /// Invalid if it does not run.
  caf::actor handle{};
  /// Whether it has parts of its own and reports them when asked for its tree.
  bool has_parts = false;
  /// Whether it is replaced if it ends; otherwise its node must restart.
  bool replaceable = false;

  /// For work that has no actor: what `inspect` shows besides `row.work`.
  std::string details{};
};

/// Describes a running part.
/// @param since_ms Unix time in milliseconds.
known_part running_part(std::string name, caf::actor handle, int64_t since_ms,
                        bool has_parts = false);

/// TREE_REPORT with its deadline.
using tree_report_actor = api_actor::extend<caf::reacts_to<caf::tick_atom>>;

/// The state of TREE_REPORT: asks the parts of an actor for their state, so
/// that the actor itself need not wait.
struct tree_report_state {
  explicit tree_report_state(tree_report_actor::pointer selfptr)
    : self(selfptr) {}

  caf::result<proto::Reply> on_request(const proto::Request& x);

  /// Measures how long a part takes to get to a new message. Parts need no
  /// handler for that message: CAF answers it for every actor.
  void ping(size_t i, std::chrono::milliseconds patience);

  /// Asks a part for its own parts.
  void ask(size_t i, std::chrono::milliseconds patience);

  /// Records that an answer has arrived, or that there is none.
  void note();

  /// Replies with what is known.
  void finish();

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "tree_report";

  tree_report_actor::pointer self;

  proto::TreePart root;

  std::vector<known_part> parts;

  /// Whether somebody watches, so that the activity of the parts is measured.
  bool watches = false;

  /// Number of pending answers.
  size_t missing = 0;

  caf::typed_response_promise<proto::Reply> answer;
};

/// Answers one request for a tree with all parts, in their order, and ends.
/// Answers in time even if the parts do not.
/// @param self The actor itself.
/// @param root What is known of the actor that was asked.
/// @param parts Parts of the actor that forwards the request.
tree_report_actor::behavior_type
tree_report(tree_report_actor::stateful_pointer<tree_report_state> self,
            proto::TreePart root, std::vector<known_part> parts);

} // namespace coppice
