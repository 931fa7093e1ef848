// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/routes.hpp"

#include <string>

namespace coppice::api {

/// Returns the task's warning, and why outputs are missing from *x*.
std::string warning_about_outputs(const proto::OutputsReply& x);

/// Returns the request for one page of the outputs of a task. The cluster
/// leaves out undeclared outputs that the caller may not read.
proto::Request outputs_request(const std::string& task, uint32_t after);

inline constexpr auto removed_outputs_text
  = "outputs were removed with 'coppice files --remove'";

/// Streams the outputs of a task, and of all its jobs and pieces, as a tar
/// file.
result<stream_ptr> open_archive(const call& x);

} // namespace coppice::api
