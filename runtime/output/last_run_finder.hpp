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

/// Finds the last run of a trigger or flow that has begun, wherever it was
/// started.
class last_run_finder {
public:
  /// @param name PRODUCT/NAME.
  /// @param node For a trigger that nodes start by themselves. If empty, one of
  ///             those that reported the last firing: the first that failed, or
  ///             else the first.
  last_run_finder(std::string name, std::string node);

  /// Returns what to ask next: the cluster, or `asked_node` if there is one.
  const proto::Request& next() const noexcept {
    return question_;
  }

  /// Returns the node whose own runs `next` asks for; empty for the cluster.
  std::string asked_node() const {
    return question_.has_list() ? node_ : std::string{};
  }

  /// Handles the reply to that, and ends *out* if there is no run.
  /// @returns The id of the run, once it is known.
  /// @pre *x* is no refusal.
  std::optional<std::string> on_reply(const proto::Reply& x, output_step& out);

private:
  void on_triggers(const proto::TriggersReply& x, output_step& out);

  void on_firings(const proto::FiringsReply& x, output_step& out);

  std::optional<std::string> on_runs(const proto::ListReply& x,
                                     output_step& out);

  void ask_for_runs(bool of_trigger);

  std::string name_;
  std::string node_;
  /// Whether there is a trigger of that name.
  bool is_trigger_ = false;
  /// Whether other nodes have started the last firing as well.
  bool has_other_nodes_ = false;
  proto::Request question_;
};

} // namespace coppice
