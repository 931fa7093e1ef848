// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/task/task_id.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

// Splits a request for several shards into one for each, and merges their
// answers. Tasks are requested by id, and each id belongs to one shard.

namespace coppice {

/// The part of a request that is for one shard.
struct shard_request {
  uint32_t shard = 0;
  proto::Request request;
  /// Positions of its tasks in the whole request.
  std::vector<int> places;
};

/// Returns the shard that has a task, if the binding in its id exists.
using shard_finder = std::function<std::optional<uint32_t>(const task_id&)>;

/// Refuses the task at *place* in a reply, or the whole request if the reply
/// has no such item.
void refuse_item(proto::Reply& to, int place, const error& why);

/// Returns the ids that *x* names: get, cancel, retry, hold, explain, log,
/// client_lease.
std::vector<std::string> ids_of(const proto::Request& x);

/// Splits a request that names tasks. Ids that are invalid, or in no shard, are
/// refused in *out*: as an item each where the request may have several.
/// @param out Gets an item for each id.
std::vector<shard_request> scatter(const proto::Request& x,
                                   const shard_finder& find, proto::Reply& out);

/// Merges the answer to a part into the whole one. If it refuses the part, the
/// whole is refused, except for requests that must not be repeated: there, only
/// the tasks of the part are refused.
void gather(const shard_request& part, proto::Reply&& answer,
            proto::Reply& out);

/// Merges the pages of several shards into one.
/// @param limit Maximum number of tasks on a page.
/// @param newest_first See ListRequest.
proto::Reply merge_lists(std::vector<proto::Reply> answers, uint32_t limit,
                         bool newest_first = false);

/// Merges the answers of shards to a list with `keys`. The result has no
/// `keyed` if a shard does not know that field.
proto::Reply merge_keyed_runs(std::vector<proto::Reply> answers);

/// Merges the nodes, as several shards see them, into one list.
proto::Reply merge_nodes(std::vector<proto::Reply> answers);

/// Merges the answers of shards that were asked to release a node. If one
/// refuses, the whole is refused: asking again is safe.
proto::Reply merge_releases(std::vector<proto::Reply> answers);

} // namespace coppice
