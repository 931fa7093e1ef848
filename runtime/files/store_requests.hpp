// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <string>
#include <vector>

namespace coppice {

/// Returns at least one request that asks which of *ids* are missing from the
/// store.
std::vector<proto::Request> touch_requests(const std::vector<std::string>& ids);

/// Returns the requests that store *xs*.
/// @param is_relayed Whether a manager may have to pass them on to a bucket.
std::vector<proto::Request> store_requests(std::vector<proto::FileObject> xs,
                                           bool is_relayed);

/// Returns the requests that send the data of large chunks in parts.
std::vector<proto::Request>
part_requests(const std::vector<proto::FileObject>& xs);

} // namespace coppice
