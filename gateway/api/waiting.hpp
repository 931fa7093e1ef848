// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/stream.hpp"

// Responses that wait for a task to end, for at most the time in the parameter
// `wait`. If *request* is an error, both functions return that error.

namespace coppice::api {

/// Sends a request that starts one task. Answers with the task if it ends in
/// time, and otherwise with its id.
result<stream_ptr> submit_and_wait(const call& x,
                                   result<proto::Request> request);

/// Polls one task until it ends or the time is up, and passes the last reply to
/// *answer*.
result<stream_ptr> read_and_wait(const call& x, result<proto::Request> request,
                                 decltype(question::answer) answer);

} // namespace coppice::api
