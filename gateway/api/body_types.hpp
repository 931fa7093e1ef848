// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/routes.hpp"
#include "runtime/text/strings.hpp"

#include <string_view>

namespace coppice::api {

/// Returns whether the header Content-Type names *type*.
inline bool has_content_type(const http::header_list& headers,
                             std::string_view type) {
  auto given = http::find_header(headers, "content-type");
  given = given.substr(0, given.find(';'));
  while (!given.empty() && given.back() == ' ')
    given.remove_suffix(1);
  return equals_ignoring_case(given, type);
}

/// Returns whether the route takes raw bytes, and the request has them.
bool has_raw_body(const route& what, const http::header_list& headers);

} // namespace coppice::api
