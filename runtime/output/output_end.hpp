// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// The end of an attempt's output, which the managers keep.

namespace coppice {

inline constexpr size_t max_output_end = size_t{4} << 10;

/// The cluster keeps this much output of a task or a distributed job, ...
inline constexpr uint64_t max_log_bytes = uint64_t{256} << 20;

/// ... and that of this many of a task's latest attempts. The state machine
/// applies both limits, so another value needs a new format.
inline constexpr uint32_t max_logged_attempts = 100;

/// Returns the last informative line of *output*, without escape sequences.
/// Skips the frames of a stack trace, and Coppice's own notes.
std::string error_summary_line(std::string_view output);

/// Answers a log request from the end of the output that the managers keep, for
/// when the node cannot.
/// @param has_ended Whether the attempt has ended, so no output follows *x*.
/// @returns `nullopt` if *x* does not have the requested output.
std::optional<proto::LogReply> read_kept_output(const proto::OutputEnd& x,
                                                const proto::LogRequest& what,
                                                bool has_ended);

} // namespace coppice
