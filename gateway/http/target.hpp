// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coppice::http {

/// Parameters of a query, decoded and in their order.
using query_list = std::vector<std::pair<std::string, std::string>>;

/// What a request line asks for.
struct target {
  /// Segments of the path, decoded: `/v1/tasks/a%2Fb` is "v1", "tasks", "a/b".
  std::vector<std::string> segments;
  query_list query;
};

/// Parses the target of a request: `/path?query`, with or without `http://host`
/// before it.
/// @returns `invalid_argument` if it is malformed, or hides control characters
///          or bytes that are not UTF-8.
result<target> parse_target(std::string_view text);

/// Decodes `%XX` in *text*, and `+` as a space if *plus* is set.
/// @returns `invalid_argument` as `parse_target` does.
result<std::string> decode_component(std::string_view text, bool plus);

/// Splits a path into its segments, without decoding.
std::vector<std::string_view> split_path(std::string_view path);

} // namespace coppice::http
