// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

namespace coppice {

/// Returns `Node.used_slots`.
uint32_t slots_in_use(const proto::Node& x);

/// Merges what is known about nodes.
/// @param list Reply of the list of nodes.
/// @param work Reply of the shards on the nodes that run tasks, or their error.
/// @returns All nodes of both replies, ordered by name. If only the shards
///          failed, a note says so.
proto::Reply node_overview(proto::Reply list, proto::Reply work);

} // namespace coppice
