// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <functional>
#include <string>
#include <vector>

namespace coppice {

/// Submits one task, and reports the reason if it is not accepted.
cli_result<proto::SubmitReply::Item> start_task(context& ctx,
                                                proto::Request request);

/// The part of `start_task` that reads the reply.
cli_result<proto::SubmitReply::Item>
take_accepted(context& ctx, const proto::SubmitReply& reply);

/// Shows the progress of tasks until all have ended, through restarts of the
/// node.
/// @param to Where to show it.
/// @param look Describes *to*: terminals get bars, others lines of news.
/// @returns `success` if all succeeded, `work_failed` if one did not, or why
///          the outcome is unknown.
exit_code watch_tasks(context& ctx, const std::vector<std::string>& ids,
                      std::ostream& to, const screen_probe& look);

/// Like `watch_tasks`, but reports only failures.
/// @param after_look Called after each update; may be null.
exit_code watch_quietly(context& ctx, const std::vector<std::string>& ids,
                        const std::function<void()>& after_look = nullptr);

} // namespace coppice
