// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <string_view>

// The properties of each kind of request: one row for each.

namespace coppice {

/// Which nodes or groups must answer a request.
enum class request_scope {
  here,       ///< The node that is asked.
  node,       ///< The node that it names, or the one that is asked.
  cluster,    ///< The cluster group.
  group,      ///< The group that it names, or the cluster group.
  shard,      ///< The shard that it names.
  tasks,      ///< The shards of the tasks that it names.
  submit,     ///< The shards of the products, the newest last.
  flow,       ///< The cluster group, then the shards of the flow's product.
  list,       ///< The shards of the product that it names, or all.
  lease,      ///< One shard after the other, until one has tasks.
  files,      ///< The group "files".
  everywhere, ///< The cluster group and all shards.
  unknown,    ///< A request of a newer version.
};

/// Which actor answers at the leader of a group.
enum class request_answerer {
  nobody,
  directory, ///< From the tables of the cluster group, or by a command.
  replicator,
  information_centre,
  service_placer,
  regenerator,
  job_scheduler,
  task_tracker,
  client_desk,
  service_store,
  trigger_scheduler,
  file_desk,
};

/// The effect of asking twice.
enum class request_effect {
  none,       ///< It changes nothing.
  confirmed,  ///< The second answer tells the outcome of the first request.
  repeatable, ///< Asking twice has the effect of asking once.
  once,       ///< The second request may do more.
};

/// Who may ask, if the client has proven who it is. Each includes those before.
enum class request_role { viewer, op, admin, node };

struct request_rule {
  proto::Request::KindCase kind = proto::Request::KIND_NOT_SET;
  request_scope scope = request_scope::unknown;
  request_answerer in_cluster = request_answerer::nobody;
  request_answerer in_shard = request_answerer::nobody;
  /// Whether the leader first proves that it still leads, so that the answer
  /// has everything that was acknowledged before. Requests without a barrier
  /// propose a command, or have a proof of their own.
  bool barrier = false;
  request_effect effect = request_effect::repeatable;
  request_role role = request_role::node;
};

/// Returns the row of *kind*; an unknown one has the scope `unknown`.
const request_rule& rule_of(proto::Request::KindCase kind) noexcept;

/// Returns who answers in a group. The group "files" has the replicator and the
/// FILE_DESK of a shard, and nothing else.
request_answerer answerer_in(std::string_view group, const request_rule& x);

} // namespace coppice
