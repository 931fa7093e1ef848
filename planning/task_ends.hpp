// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "storage/tables/table_view.hpp"

namespace coppice {

/// Ends of tasks with `notify` that have not become events yet.
struct unannounced_ends {
  /// The request that reports the ends to the cluster group.
  proto::EndedRequest ends;

  /// The command that marks the ends as announced in the shard, to be proposed
  /// once the cluster group has recorded them.
  proto::AnnouncedCommand done;
};

/// Returns the first batch of task ends that have not been announced.
unannounced_ends find_unannounced(const table_view& view);

} // namespace coppice
