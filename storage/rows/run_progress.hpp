// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

namespace coppice {

/// Returns whether *row* is an active run in its first round in which no job,
/// at any depth, has started on a node. A job that waits for its start time or
/// for approval counts as started, because its flow asks for that delay.
///
/// The state machine relies on this, so its meaning must not change.
bool has_yet_to_start(const table_view& view, const task_id& id,
                      const proto::TaskRow& row);

} // namespace coppice
