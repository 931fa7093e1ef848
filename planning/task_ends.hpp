// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "storage/tables/table_view.hpp"

namespace coppice {

/// Ends of tasks with `notify` that have not become events yet.
struct unannounced_ends {
  /// For the cluster group.
  proto::EndedRequest ends;

  /// For the shard, once the cluster group has them.
  proto::AnnouncedCommand done;
};

/// Returns the first of them.
unannounced_ends find_unannounced(const table_view& view);

} // namespace coppice
