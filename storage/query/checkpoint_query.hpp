// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

namespace coppice {

/// Reads the current, previous or discarded checkpoint of a task.
/// @returns `not_found` if there is none.
result<proto::CheckpointReply>
read_checkpoint(const table_view& view, const proto::CheckpointRequest& x);

} // namespace coppice
