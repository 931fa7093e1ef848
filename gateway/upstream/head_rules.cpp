// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/upstream/head_rules.hpp"

#include "runtime/text/strings.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

namespace coppice::forward {

namespace {

constexpr std::string_view prefix = "/s/";

/// Size of a generated id, before it is encoded.
constexpr size_t id_bytes = 16;

bool is_name(std::string_view x) {
  return !x.empty() && x.size() <= 64
         && std::all_of(x.begin(), x.end(), [](char c) {
              return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
                     || (c >= '0' && c <= '9') || c == '.' || c == '_'
                     || c == '-';
            });
}

void add(std::string& out, std::string_view name, std::string_view value) {
  out += name;
  out += ": ";
  auto begin = out.size();
  out += value;
  // Control characters must not end the header.
  std::replace_if(
    out.begin() + static_cast<std::ptrdiff_t>(begin), out.end(),
    [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; },
    ' ');
  out += "\r\n";
}

/// Returns whether a header is written anew for each hop.
bool is_written_anew(std::string_view name) {
  return name == "host" || name == "content-length" || name == "via"
         || name == "x-forwarded-for" || name == "idempotency-key"
         || name == "expect" || name.starts_with(own_prefix);
}

/// Joins the values of a header that is a list.
std::string joined(const http::header_list& xs, std::string_view name) {
  std::string result;
  for (auto& [key, value] : xs)
    if (key == name) {
      if (!result.empty())
        result += ", ";
      result += value;
    }
  return result;
}

std::string with_last(std::string list, std::string_view last) {
  if (!list.empty())
    list += ", ";
  return list.append(last);
}

/// Adds the headers that say where the body ends.
void add_framing(std::string& out, const http::request& x, const next_hop& to) {
  if (!x.streamed) {
    // GET and HEAD need no length if there is no body.
    if (to.body_bytes > 0 || (x.method != "GET" && x.method != "HEAD"))
      add(out, "content-length", std::to_string(to.body_bytes));
    return;
  }
  if (auto length = x.streamed->length)
    add(out, "content-length", std::to_string(*length));
  else
    add(out, "transfer-encoding", "chunked");
  if (to.place) {
    add(out, upload_header, "1");
    add(out, "expect", "100-continue");
  }
}

} // namespace

std::string_view path_of(std::string_view text) {
  for (std::string_view scheme : {"http://", "https://"})
    if (text.size() >= scheme.size()
        && equals_ignoring_case(text.substr(0, scheme.size()), scheme)) {
      auto path = text.find('/', scheme.size());
      return path == std::string_view::npos ? "/" : text.substr(path);
    }
  return text;
}

bool wants_websocket(const http::request& x) {
  return is_listed(http::find_header(x.headers, "upgrade"), "websocket");
}

bool is_service_target(std::string_view target) {
  return path_of(target).starts_with(prefix);
}

result<service_target> parse_service_target(std::string_view target) {
  target = path_of(target);
  if (!target.starts_with(prefix))
    return error{ec::invalid_argument, "the path names no service: /s/NAME/…"};
  target.remove_prefix(prefix.size());
  auto end = std::min(target.find_first_of("/?#"), target.size());
  service_target x;
  x.name = std::string{target.substr(0, end)};
  if (!is_name(x.name))
    return error{ec::invalid_argument,
                 "the path names no service: the name in /s/NAME/… is 1 to 64"
                 " of A-Za-z0-9._-"};
  auto rest = target.substr(end);
  rest = rest.substr(0, rest.find('#'));
  if (!rest.starts_with('/'))
    x.rest = "/";
  x.rest += rest;
  return x;
}

bool is_hop_by_hop(std::string_view name) {
  constexpr std::array<std::string_view, 9> names{"connection",
                                                  "keep-alive",
                                                  "proxy-connection",
                                                  "proxy-authenticate",
                                                  "proxy-authorization",
                                                  "te",
                                                  "trailer",
                                                  "transfer-encoding",
                                                  "upgrade"};
  return std::find(names.begin(), names.end(), name) != names.end();
}

bool is_listed(std::string_view list, std::string_view name) {
  while (!list.empty()) {
    auto end = list.find(',');
    if (equals_ignoring_case(trim(list.substr(0, end), space_or_tab), name))
      return true;
    list = end == std::string_view::npos ? std::string_view{}
                                         : list.substr(end + 1);
  }
  return false;
}

result<std::string> client_id(const http::header_list& xs) {
  std::string id;
  auto n = 0;
  for (auto& [name, value] : xs)
    if (name == "idempotency-key") {
      ++n;
      id = value;
    }
  if (n > 1 || id.size() > most_id_bytes || (n == 1 && id.empty()))
    return error{ec::invalid_argument,
                 "Idempotency-Key must be one header of 1 to 256 bytes"};
  return id;
}

std::string make_id() {
  // Ids name answers, so nobody may guess one. Random bytes are fetched in
  // bulk, since the system call takes longer than everything else here.
  thread_local std::array<char, 256> lots;
  thread_local size_t used = lots.size();
  if (used == lots.size()) {
    if (::getentropy(lots.data(), lots.size()) != 0)
      throw std::runtime_error{
        "the operating system cannot provide random numbers"};
    used = 0;
  }
  auto* bytes = lots.data() + std::exchange(used, used + id_bytes);
  return to_hex({bytes, id_bytes});
}

std::string render_forwarded(const http::request& x, const next_hop& to) {
  auto connection = joined(x.headers, "connection");
  std::string out;
  out.reserve(512);
  out.append(x.method).append(" ").append(to.target).append(" HTTP/1.1\r\n");
  add(out, "host", http::find_header(x.headers, "host"));
  for (auto& [name, value] : x.headers)
    if (!is_hop_by_hop(name) && !is_written_anew(name)
        && (!is_listed(connection, name) || name.starts_with("x-forwarded-")))
      add(out, name, value);
  auto senders = joined(x.headers, "x-forwarded-for");
  auto via = joined(x.headers, "via");
  if (to.says_sender) {
    senders = with_last(std::move(senders), x.peer);
    via = with_last(std::move(via), "1.1 coppice");
  }
  if (!senders.empty())
    add(out, "x-forwarded-for", senders);
  if (!via.empty())
    add(out, "via", via);
  if (!to.id.empty())
    add(out, "idempotency-key", to.id);
  if (to.place) {
    add(out, service_header, to.service);
    add(out, instance_header, std::to_string(to.place->instance));
    add(out, epoch_header, std::to_string(to.place->epoch));
    if (to.is_finite)
      add(out, finite_header, "1");
  }
  if (wants_websocket(x))
    out += "connection: Upgrade\r\nupgrade: websocket\r\n";
  add_framing(out, x, to);
  out += "\r\n";
  return out;
}

} // namespace coppice::forward
