// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/forward/https_redirect.hpp"

#include "gateway/forward/visitor_rules.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/text/name_rule.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cctype>
#include <cerrno>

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

std::optional<http::response>
serve_challenge(const http::request& x, const std::filesystem::path& webroot) {
  constexpr std::string_view folder = "/.well-known/acme-challenge/";
  constexpr size_t max_challenge_bytes = 4'096;
  if (webroot.empty() || !x.target.starts_with(folder)
      || (x.method != "GET" && x.method != "HEAD"))
    return std::nullopt;
  auto file = webroot / x.target.substr(1);
  // A token is base64url, so it cannot name a file elsewhere.
  auto is_token
    = std::ranges::all_of(x.target.substr(folder.size()), [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '-' || c == '_';
      });
  const unique_fd fd{
    is_token
      ? ::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
      : -1};
  if (!fd && is_token && errno == EACCES)
    return http::problem(403, "forbidden",
                         "the node's user cannot read http.webroot");
  auto text = read_part(fd.get(), 0, max_challenge_bytes, file);
  if (!text)
    return http::problem(404, "not_found", "there is no such challenge");
  return http::response{200, "text/plain", {}, std::move(text.value())};
}

} // namespace coppice::forward
