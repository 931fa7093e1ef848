// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/task/attempt_key.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

// What scheduling clients may say, and what it means. A scheduling client is
// not a node: it leases tasks by requests, and the leader of each shard keeps a
// worker named `client:NAME` in its place.

namespace coppice {

/// Maximum leases of a client in one shard.
inline constexpr size_t max_client_leases = 100;

/// Maximum time that a client may wait for a task.
inline constexpr std::chrono::milliseconds max_lease_wait
  = std::chrono::seconds{20};

/// Maximum size of a checkpoint that a client saves.
inline constexpr size_t max_lease_checkpoint = size_t{1} << 20;

/// Renders the id of a lease as clients see it:
/// `PRODUCT.BINDING.SEQUENCE.ATTEMPT`.
std::string to_lease_id(const attempt_key& x);

/// Parses what `to_lease_id` returned.
/// @returns `ec::invalid_argument` if *text* is anything else.
result<attempt_key> parse_lease_id(std::string_view text);

/// Returns the name of the worker that stands for a client. No node can have
/// that name.
std::string client_node(std::string_view client);

/// Returns the client that a worker stands for, or `nullopt` if it is a node.
std::optional<std::string_view> client_of(std::string_view node);

/// Returns whether a worker stands for a client of a private queue.
bool is_private_client(std::string_view node);

/// Gives a request with a `queue` the client name and the label that only
/// *owner* can get.
void bind_to_queue(std::string_view owner, proto::LeaseTasksRequest& x);

/// Returns whether a client asks only for the leases that its request id
/// already got: that request has stopped waiting. Used only between nodes.
bool is_recall(const proto::LeaseTasksRequest& x);

/// Returns whether *recall* is about the request *x*.
bool is_recalled(const proto::LeaseTasksRequest& x,
                 const proto::LeaseTasksRequest& recall);

/// Checks a request for leases; a recall is not one.
/// @returns `ec::invalid_argument`
result<> check_lease_request(const proto::LeaseTasksRequest& x);

/// Checks the news of a client, but not whether the lease exists.
/// @returns `ec::invalid_argument`
result<> check_lease_news(const proto::ClientLeaseRequest& x);

/// Returns how long a client waits for its first task.
std::chrono::milliseconds lease_wait(const proto::LeaseTasksRequest& x);

/// Returns the number of tasks that a client asks for.
uint32_t lease_limit(const proto::LeaseTasksRequest& x);

/// Returns the end of an attempt as its client reports it. If the client was
/// told to stop, and the attempt did not succeed, it ended because of *stop*.
proto::FinishCommand::Item end_of_lease(const attempt_key& key,
                                        const proto::FinishLease& said,
                                        std::optional<proto::Reason> stop);

/// Returns the end of an attempt whose client was silent for too long.
proto::FinishCommand::Item end_of_silence(const attempt_key& key,
                                          std::string_view client,
                                          std::chrono::milliseconds lease);

/// Returns the end of an attempt that never reached its client.
proto::FinishCommand::Item end_of_unwanted(const attempt_key& key,
                                           std::string_view client);

/// Returns whether an attempt has ended as its client says, so that a repeated
/// report is confirmed. A client that was told to stop may call it a failure.
bool confirms(const proto::Attempt& ended, proto::TaskState said);

} // namespace coppice
