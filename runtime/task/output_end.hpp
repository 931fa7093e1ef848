// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

// The end of an attempt's output, which the managers keep.

namespace coppice {

inline constexpr size_t max_output_end = size_t{4} << 10;

/// Returns the last line of *output* that says something, as a terminal would
/// show it: not the frames of a stack trace, nor a note of Coppice's own.
std::string telling_line(std::string_view output);

/// Answers a request for output that its node cannot show.
/// @param has_ended Whether nothing follows *x*.
/// @returns `nullopt` if *x* cannot answer it.
std::optional<proto::LogReply> read_kept(const proto::OutputEnd& x,
                                         const proto::LogRequest& what,
                                         bool has_ended);

} // namespace coppice
