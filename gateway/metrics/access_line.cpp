// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/metrics/access_line.hpp"

#include "gateway/upstream/head_rules.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/text/strings.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <string_view>

namespace coppice::api {

namespace {

constexpr size_t max_logged_bytes = 1'024;

constexpr std::string_view token_letters
  = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/// Length of a token after its prefix.
constexpr size_t token_length = (token_secret_bytes * 4 + 2) / 3;

std::string without_tokens(std::string_view text) {
  std::string out{text};
  for (auto at = out.find(token_prefix); at != out.npos;
       at = out.find(token_prefix, at)) {
    at += token_prefix.size();
    auto end = std::min(out.find_first_not_of(token_letters, at), out.size());
    if (end - at >= token_length)
      out.replace(at, end - at, "...");
  }
  return out;
}

/// Returns the path of a target, up to its query or its first parameter, such
/// as ";jsessionid=".
std::string_view bare_path(std::string_view target) {
  auto path = forward::path_of(target.substr(0, target.find_first_of("?#")));
  return path.substr(0, path.find(';'));
}

/// Appends a field unless it is empty. Bytes that JSON or a terminal would
/// interpret are written as in a URL.
void add_text_field(std::string& out, const char* name, std::string_view text) {
  if (text.empty())
    return;
  auto safe = without_tokens(text);
  out.append(",\"").append(name).append("\":\"");
  for (auto c : std::string_view{safe}.substr(0, max_logged_bytes)) {
    auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte > 0x7E || c == '"' || c == '\\')
      out += percent_encode({&c, 1});
    else
      out += c;
  }
  out += safe.size() > max_logged_bytes ? "...\"" : "\"";
}

std::string utc_stamp(std::chrono::system_clock::time_point x) {
  using namespace std::chrono;
  auto whole = floor<seconds>(x);
  auto time = system_clock::to_time_t(whole);
  tm parts{};
  gmtime_r(&time, &parts);
  std::array<char, 32> text{};
  std::strftime(text.data(), text.size(), "%FT%T", &parts);
  return fmt::format("{}.{:03}Z", text.data(),
                     duration_cast<milliseconds>(x - whole).count());
}

double in_milliseconds(http::access_entry::clock::duration x) {
  return std::chrono::duration<double, std::milli>{x}.count();
}

} // namespace

std::string access_line(const http::access_entry& x) {
  auto out = "{\"time\":\"" + utc_stamp(x.date) + '"';
  add_text_field(out, "client", x.peer);
  add_text_field(out, "forwarded_for", x.forwarded_for);
  add_text_field(out, "method", x.method);
  add_text_field(out, "host", x.host);
  add_text_field(out, "path", bare_path(x.target));
  out += fmt::format(R"(,"status":{},"bytes":{},"took_ms":{:.3f})", x.status,
                     x.bytes, in_milliseconds(x.took));
  add_text_field(out, "service", x.service);
  add_text_field(out, "id", x.id);
  if (!x.id.empty())
    out += fmt::format(R"(,"held_ms":{:.3f},"deliveries":{})",
                       in_milliseconds(x.held), x.deliveries);
  if (x.deliveries > 0)
    out += fmt::format(R"(,"instance":{})", x.instance);
  add_text_field(out, "node", x.node);
  // A WebSocket always ends by closing its connection, so it is not logged as
  // cut.
  if (!x.is_complete && x.status != 101)
    out += R"(,"cut":true)";
  return out + "}\n";
}

} // namespace coppice::api
