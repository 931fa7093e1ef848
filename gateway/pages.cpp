// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/pages.hpp"

#include "gateway/http/problem.hpp"
#include "gateway/upstream/head_rules.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

namespace {

/// Allows nothing from elsewhere, no frames, and no text that becomes markup.
constexpr auto policy
  = "default-src 'none'; script-src 'self'; style-src 'self';"
    " connect-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none';"
    " frame-ancestors 'none'; require-trusted-types-for 'script'";

/// Returns the items of a header that is a list, from all of its lines.
std::vector<std::string_view> header_items(const http::request& x,
                                           std::string_view name) {
  std::vector<std::string_view> out;
  for (auto& [key, value] : x.headers) {
    if (key != name)
      continue;
    for (std::string_view rest = value; !rest.empty();) {
      auto item = rest.substr(0, rest.find(','));
      rest.remove_prefix(std::min(item.size() + 1, rest.size()));
      out.push_back(trim(item, space_or_tab));
    }
  }
  return out;
}

/// Returns the weight of an item such as "gzip;q=0.5"; `nullopt` if it is
/// malformed.
std::optional<double> coding_weight(std::string_view item) {
  auto semicolon = item.find(';');
  if (semicolon == std::string_view::npos)
    return 1;
  auto text = trim(item.substr(semicolon + 1), space_or_tab);
  if (!equals_ignoring_case(text.substr(0, 2), "q="))
    return std::nullopt;
  auto weight = parse_number<double>(text.substr(2));
  return weight && *weight >= 0 && *weight <= 1 ? weight : std::nullopt;
}

/// Chooses by Accept-Encoding (RFC 9110, 12.5.3). A client that does not send
/// it gets plain text, since few of those can unpack anything.
/// @returns null if the client refuses both.
const web_content* choose_content(const http::request& x,
                                  const web_file& file) {
  std::optional<double> gzip;
  std::optional<double> identity;
  std::optional<double> others;
  for (auto item : header_items(x, "accept-encoding")) {
    auto name = trim(item.substr(0, item.find(';')), space_or_tab);
    if (forward::is_listed("gzip, x-gzip", name))
      gzip = coding_weight(item);
    else if (equals_ignoring_case(name, "identity"))
      identity = coding_weight(item);
    else if (name == "*")
      others = coding_weight(item);
  }
  gzip = gzip ? gzip : others;
  identity = identity ? identity : others;
  if (gzip.value_or(0) > 0 && gzip.value_or(0) >= identity.value_or(0))
    return &file.gzipped;
  return identity.value_or(1) > 0 ? &file.plain : nullptr;
}

/// A proxy that compresses makes tags weak, and those count as well.
bool client_has(const http::request& x, const web_content& content) {
  return std::ranges::any_of(header_items(x, "if-none-match"), [&](auto tag) {
    return tag == "*"
           || tag.substr(tag.starts_with("W/") ? 2 : 0) == content.tag;
  });
}

http::response send_content(const http::request& x, const web_file& file,
                            const web_content& content) {
  http::response out{200,
                     std::string{file.type},
                     {{"Content-Security-Policy", policy},
                      {"X-Content-Type-Options", "nosniff"},
                      {"Referrer-Policy", "no-referrer"},
                      {"Cache-Control", "no-cache"},
                      {"ETag", std::string{content.tag}}},
                     {}};
  if (client_has(x, content)) {
    out.status = 304;
    out.type.clear();
    out.without_body = true;
    return out;
  }
  if (&content == &file.gzipped)
    out.headers.emplace_back("Content-Encoding", "gzip");
  out.body = std::string{content.bytes};
  return out;
}

} // namespace

std::optional<http::response> answer_page(const http::request& x,
                                          std::span<const web_file> files) {
  auto path = std::string_view{x.target};
  path = path.substr(0, path.find('?'));
  auto file = std::ranges::find(files, path, &web_file::path);
  if (file == files.end() || (x.method != "GET" && x.method != "HEAD"))
    return std::nullopt;
  auto* content = choose_content(x, *file);
  auto out = content ? send_content(x, *file, *content)
                     : http::problem(406, "not_acceptable",
                                     "Accept-Encoding must allow gzip or "
                                     "identity");
  out.headers.emplace_back("Vary", "Accept-Encoding");
  out.operation = "page";
  return out;
}

} // namespace coppice
