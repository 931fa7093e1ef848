// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

// Rules for requests, whoever answers them.

namespace coppice {

/// Maximum number of tasks that one request submits or names.
inline constexpr size_t max_request_tasks = 1'000;

/// Maximum number of tasks on one page of a list.
inline constexpr uint32_t max_page_tasks = 1'000;

/// Maximum delay of a reply for `GetRequest.wait_ms`, well below all timeouts
/// on its way.
inline constexpr std::chrono::milliseconds longest_get_wait{2'000};

/// Checks what can be checked of a request before anybody handles it.
/// @returns `ec::invalid_argument` if it has more than `max_request_tasks`.
result<> check_request(const proto::Request& x);

/// Returns whether *x* changes nothing. Whoever gets no answer to it may be
/// told that there is no leader, and ask somebody else.
bool changes_nothing(const proto::Request& x);

/// Returns whether asking twice has the same effect as asking once. It does for
/// a submit: each spec has an idempotency key.
bool is_repeatable(const proto::Request& x);

/// Returns whether asking again tells the outcome of *x*.
bool is_settled_by_asking(const proto::Request& x);

/// Returns why *reply* refuses *x*, or a part of it, if the cause may pass in a
/// moment, so that it is worth asking again. Whether that is safe is another
/// question: see `is_repeatable`.
std::optional<error> passing_refusal(const proto::Reply& reply,
                                     const proto::Request& x);

/// Adds to *reply* what the *earlier* try of the same submit has accepted. Such
/// a task is no duplicate of itself, and a later refusal does not undo it.
void keep_accepted(const proto::Reply& earlier, proto::Reply& reply);

/// Returns whether a manager that refused *x* with *why* did nothing of it, so
/// that asking again is safe, even where `is_repeatable` says no.
bool was_untouched(const proto::Request& x, const error& why);

/// Redirects a list, get or log request to the runs that *node* has started by
/// itself.
proto::Request at_node(proto::Request x, const std::string& node);

/// Undoes `at_node`.
proto::Request request_in(const proto::NodeTasksRequest& x);

/// Returns how long to pause before *x* is repeated, if it waits for the end of
/// tasks but got *reply* early: a manager that holds too many requests does not
/// wait.
/// @param took Time from the request to the reply.
std::chrono::milliseconds pause_after(const proto::Request& x,
                                      const proto::Reply& reply,
                                      std::chrono::nanoseconds took);

/// Returns the maximum number of tasks in the answer to *x*.
uint32_t page_limit(const proto::ListRequest& x);

/// Makes *x* ask for the tasks that failed or timed out, the latest end first.
/// @returns A clause that says with what that cannot be combined.
result<> select_failed(proto::ListRequest& x);

/// Returns whether an answer may lack something, or be out of date.
bool is_incomplete(const proto::Reply& x);

} // namespace coppice
