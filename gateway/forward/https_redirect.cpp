// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/forward/https_redirect.hpp"

#include "gateway/forward/visitor_rules.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/text/name_rule.hpp"

namespace coppice::forward {

http::response redirect_to_https(const http::request& x, uint16_t port) {
  auto host = host_name(http::find_header(x.headers, "host"));
  if (!is_name(host, 253, "._-:[]") || !x.target.starts_with('/'))
    return http::problem(400, "https_required", "use https://");
  return {308,
          {},
          {{"Location", "https://" + host
                          + (port == 443 ? "" : ':' + std::to_string(port))
                          + x.target}},
          {}};
}

} // namespace coppice::forward
