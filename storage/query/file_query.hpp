// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

// Answers the requests about files that change nothing.

namespace coppice {

/// For the group "files". The caller fetches what is in buckets and
/// chunk files.
/// @returns `not_found` if an object is missing.
result<proto::ReadFilesReply> read_objects(const table_view& view,
                                           const proto::ReadFilesRequest& x);

/// For the group "files"; lists nothing for a change.
proto::SweepFilesReply list_objects(const table_view& view,
                                    const proto::SweepFilesRequest& x);

/// For the cluster group and for shards.
proto::FileMarksReply list_marks(const table_view& view,
                                 const proto::FileMarksRequest& x);

/// For a shard.
/// @returns `not_found` if there is no such task.
result<proto::OutputsReply> find_outputs(const table_view& view,
                                         const proto::OutputsRequest& x);

} // namespace coppice
