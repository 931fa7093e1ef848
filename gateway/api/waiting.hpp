// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/stream.hpp"

// Answers that wait for the end of a task, as long as the parameter `wait`
// says. Both functions pass on an error in place of *request*.

namespace coppice::api {

/// Sends a request that starts one task. Answers with the task if it ends in
/// time, and otherwise with its id.
result<stream_ptr> submit_and_wait(const call& x,
                                   result<proto::Request> request);

/// Repeats a request for one task, and gives the last reply to *answer*.
result<stream_ptr> read_and_wait(const call& x, result<proto::Request> request,
                                 decltype(question::answer) answer);

} // namespace coppice::api
