// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/request/conversation.hpp"

#include <string>
#include <string_view>

namespace coppice {

bool begins_with_id(std::string_view name);

/// Returns the length of PRODUCT/NAME at the start of *name*.
size_t length_of_flow_name(std::string_view name);

/// Returns the time that a run was scheduled for; empty if that is about when
/// it was submitted.
std::string render_own_time(const proto::Task& run);

/// Where the runs of a trigger or flow are.
struct run_source {
  /// PRODUCT/NAME.
  std::string name;
  /// The node that has started them by itself; empty for the cluster.
  std::string node;
  /// Whether the cluster has a trigger or flow of that name.
  bool is_defined = false;
  /// Whether only the runs that a trigger has started count.
  bool is_trigger = true;
  /// Whether other nodes have started the last firing as well.
  bool has_other_nodes = false;
};

/// Asks the cluster who starts the runs of *name*.
/// @param node For a trigger that nodes start by themselves. If it is empty, a
///             node that reported the last firing is chosen: the first that
///             failed, or else the first.
conversation<result<run_source>> find_runs(std::string name, std::string node);

struct last_run {
  proto::Task run;
  /// The page of runs that it is on.
  proto::ListReply page;
};

/// Finds the last run that has begun. The requests are for the source's node.
conversation<result<last_run>> find_last_run(run_source source);

} // namespace coppice
