// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

// Answers read-only requests about files.

namespace coppice {

/// Reads objects in the group "files". The caller must fetch the data that is
/// in buckets and chunk files.
/// @returns `not_found` if an object is missing.
result<proto::ReadFilesReply> read_objects(const table_view& view,
                                           const proto::ReadFilesRequest& x);

/// Lists objects in the group "files" for the garbage collector. Lists nothing
/// if the request is a `change`.
proto::SweepFilesReply list_objects(const table_view& view,
                                    const proto::SweepFilesRequest& x);

/// Lists the trees that the rows of the cluster group or of a shard refer to.
proto::FileMarksReply list_marks(const table_view& view,
                                 const proto::FileMarksRequest& x);

/// Finds the outputs of a task in a shard.
/// @returns `not_found` if there is no such task.
result<proto::OutputsReply> find_outputs(const table_view& view,
                                         const proto::OutputsRequest& x);

} // namespace coppice
