// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/output/output_step.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace coppice {

bool begins_with_id(std::string_view name);

/// Returns the length of PRODUCT/NAME at the start of *name*.
size_t length_of_flow_name(std::string_view name);

/// Returns the time that a run was scheduled for; empty if that is about when
/// it was submitted.
std::string render_own_time(const proto::Task& run);

/// Finds the last run of a trigger or flow that has begun, wherever it was
/// started.
class last_run_finder {
public:
  /// @param name PRODUCT/NAME.
  /// @param node The node whose run to find, for a trigger that nodes start by
  ///             themselves. If empty, a node that reported the last firing is
  ///             chosen: the first that failed, or else the first.
  last_run_finder(std::string name, std::string node);

  /// Returns the next request. It goes to `queried_node`, or to the cluster if
  /// that is empty.
  const proto::Request& next() const noexcept {
    return request_;
  }

  /// Returns the node whose own runs `next` asks for; empty for the cluster.
  std::string queried_node() const {
    return request_.has_list() ? node_ : std::string{};
  }

  /// Handles the reply to `next`, and ends *out* if there is no run.
  /// @returns The id of the run, once it is known.
  /// @pre *x* is not an error.
  std::optional<std::string> on_reply(const proto::Reply& x, output_step& out);

private:
  void on_triggers(const proto::TriggersReply& x, output_step& out);

  void on_firings(const proto::FiringsReply& x, output_step& out);

  std::optional<std::string> on_runs(const proto::ListReply& x,
                                     output_step& out);

  void request_runs(bool of_trigger);

  std::string name_;
  std::string node_;
  /// Whether there is a trigger of that name.
  bool is_trigger_ = false;
  /// Whether other nodes have started the last firing as well.
  bool fired_on_several_nodes_ = false;
  proto::Request request_;
};

} // namespace coppice
