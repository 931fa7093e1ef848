// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/access.hpp"

#include "gateway/http/problem.hpp"
#include "gateway/upstream/head_rules.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/task_token.hpp"

#include <algorithm>
#include <string>

namespace coppice::api {

namespace {

std::string_view without_port(std::string_view host) {
  if (host.starts_with('[')) // An IPv6 address.
    return host.substr(0, host.find(']') + 1);
  return host.substr(0, host.find(':'));
}

bool is_own_name(std::string_view host) {
  auto name = without_port(host);
  // All of 127/8 as digits, but no name such as 127.example.com.
  return name == "localhost" || name == "[::1]"
         || (name.starts_with("127.")
             && name.find_first_not_of("0123456789.")
                  == std::string_view::npos);
}

bool begins_with_bearer(std::string_view x) {
  constexpr std::string_view scheme = "bearer ";
  return x.size() > scheme.size()
         && equals_ignoring_case(x.substr(0, scheme.size()), scheme);
}

/// Returns the token in a header Authorization; empty if there is none.
std::string_view bearer_in(std::string_view value) {
  if (!begins_with_bearer(value))
    return {};
  value.remove_prefix(std::string_view{"Bearer "}.size());
  while (value.starts_with(' '))
    value.remove_prefix(1);
  return value;
}

std::string_view bearer_of(const http::request& x) {
  return bearer_token(x.headers);
}

/// Returns whether a request is judged by its token.
bool goes_by_token(const http::request& x, const token_book* known) {
  auto token = bearer_of(x);
  return known
         && (known->is_required() || token.starts_with(token_prefix)
             || (!token.empty() && !known->name_of(token).empty()));
}

/// Refuses a request as RFC 6750 wants it.
/// @param more Rest of the challenge, after its realm.
http::response challenge(unsigned status, std::string_view code,
                         std::string_view detail, std::string_view more) {
  auto result = http::problem(status, code, detail);
  result.headers.emplace_back("WWW-Authenticate",
                              "Bearer realm=\"coppice\"" + std::string{more});
  return result;
}

std::optional<http::response>
check_token(const http::request& x, const token_book& known, int64_t now_ms,
            proto::TokenRole least, bool admits_members) {
  auto is_one = [](auto& y) { return y.first == "authorization"; };
  if (std::count_if(x.headers.begin(), x.headers.end(), is_one) > 1)
    return challenge(400, "bad_request",
                     "there is more than one header Authorization",
                     ", error=\"invalid_request\"");
  auto token = bearer_of(x);
  if (token.empty())
    return challenge(
      401, "unauthorized",
      "this cluster requires a token: send the header 'Authorization: Bearer "
      "TOKEN'; 'coppice token create' creates one",
      {});
  auto role = known.find(token, now_ms);
  if (!role)
    return refuse_token();
  if (*role == proto::MEMBER ? admits_members
                             : *role >= least && *role <= proto::ADMIN)
    return std::nullopt;
  auto needed = std::string{role_name(least)};
  return challenge(403, "forbidden",
                   "this needs a token with the role " + needed
                     + ", but this one has the role "
                     + std::string{role_name(*role)},
                   ", error=\"insufficient_scope\", scope=\"" + needed + '"');
}

std::string own_origin(const http::request& x) {
  return (x.is_https ? "https://" : "http://")
         + std::string{http::find_header(x.headers, "host")};
}

/// Refuses a change that a page of another site asks for.
std::optional<http::response> refuse_other_site(const http::request& x) {
  if ((x.method == "GET" || x.method == "HEAD") && !forward::wants_websocket(x))
    return std::nullopt;
  auto site = http::find_header(x.headers, "sec-fetch-site");
  auto origin = http::find_header(x.headers, "origin");
  if ((origin.empty() || origin == own_origin(x))
      && (site.empty() || site == "same-origin" || site == "none"))
    return std::nullopt;
  return http::problem(
    403, "forbidden",
    "cross-site requests from a browser may not change anything");
}

std::optional<http::response> guard_api(const http::request& x) {
  auto refused = refuse_strange_name(x);
  return refused ? refused : refuse_page(x);
}

std::optional<http::response> guard_prefix(const http::request& x) {
  auto refused = refuse_strange_name(x);
  return refused ? refused : refuse_other_site(x);
}

/// Decides on a request from a browser while the cluster has no tokens.
using page_rule = std::optional<http::response> (*)(const http::request&);

std::optional<http::response>
admit_with(page_rule pages, const http::request& x, const token_book* known,
           int64_t now_ms, proto::TokenRole least, bool admits_members) {
  auto wants_token = goes_by_token(x, known);
  // Health is no secret, and other machines may check it.
  if (least == proto::TOKEN_ROLE_UNKNOWN)
    return !wants_token && x.from_loopback ? refuse_strange_name(x)
                                           : std::nullopt;
  if (wants_token)
    return check_token(x, *known, now_ms, least, admits_members);
  if (x.from_stranger)
    return challenge(
      401, "unauthorized",
      "without a token, this gateway serves only root and the "
      "node's user, and no proxy; an admin creates a token with "
      "'coppice token create NAME --role operator', which allows any "
      "command; from then on, everybody needs a token",
      {});
  if (x.from_loopback)
    if (auto refused = pages(x))
      return refused;
  // Unknown tokens are not the same as none.
  if (!known)
    return http::problem(503, "not_ready", tokens_unknown);
  if (x.from_loopback)
    return std::nullopt;
  return http::problem(403, "forbidden",
                       "without tokens this gateway serves its own machine "
                       "only; 'coppice token create' creates the first one");
}

} // namespace

std::string_view bearer_token(const http::header_list& headers) {
  return bearer_in(http::find_header(headers, "authorization"));
}

http::response refuse_token() {
  return challenge(401, "unauthorized", token_is_invalid,
                   ", error=\"invalid_token\"");
}

token_book::token_book(const proto::TokensReply& x, bool is_open)
  : rows_(x.tokens().begin(), x.tokens().end()),
    is_open_(is_open) {
  // nop
}

bool token_book::is_required() const noexcept {
  return !is_open_ || std::ranges::any_of(rows_, [](auto& x) {
    return x.holder().empty();
  });
}

std::optional<proto::TokenRole> token_book::find(std::string_view token,
                                                 int64_t now_ms) const {
  auto hash = hash_token(token);
  std::optional<proto::TokenRole> found;
  for (auto& x : rows_)
    if (is_same_hash(x.hash(), hash) && !x.is_link()
        && (x.expires_ms() == 0 || now_ms < x.expires_ms()))
      found = x.role();
  return found;
}

bool token_book::is_link(std::string_view token) const {
  return std::ranges::any_of(rows_, [hash = hash_token(token)](auto& x) {
    return x.is_link() && is_same_hash(x.hash(), hash);
  });
}

std::string token_book::name_of(std::string_view token) const {
  auto hash = hash_token(token);
  for (auto& x : rows_)
    if (is_same_hash(x.hash(), hash))
      return x.name().empty()      ? x.by() // See `task_token_row`.
             : x.holder().empty()  ? "token " + x.name()
             : !x.parent().empty() ? "token " + x.holder()
                                   : "client " + x.holder();
  return {};
}

bool may_have_new_token(const http::request& x, const token_book& known) {
  auto token = bearer_of(x);
  return token.starts_with(token_prefix) && known.name_of(token).empty();
}

std::string task_token_of(const http::request& x) {
  auto token = bearer_of(x);
  return std::string{task_in_token(token).empty() ? "" : token};
}

proto::TokenRow task_token_row(std::string_view token,
                               const proto::CheckTokenReply& x,
                               int64_t now_ms) {
  proto::TokenRow out;
  out.set_role(x.role());
  out.set_hash(hash_token(token));
  out.set_expires_ms(now_ms
                     + std::chrono::milliseconds{task_token_trust}.count());
  // Like a sign-in, it does not close the gateway to its own machine.
  out.set_holder("task " + task_in_token(token));
  out.set_by(x.owner().empty() ? out.holder() : author_for(x.owner()));
  return out;
}

bool is_stranger(const http::request& x, const token_book* known,
                 http::exchange& connection) {
  auto is_from_proxy = [](auto& y) {
    return y.first == "forwarded" || y.first == "x-forwarded-for";
  };
  return known && x.from_loopback && !goes_by_token(x, known)
         && (std::ranges::any_of(x.headers, is_from_proxy)
             || !connection.is_from_owner());
}

std::string author_of(const http::request& x, const token_book* known) {
  auto name = known ? known->name_of(bearer_of(x)) : std::string{};
  if (!name.empty())
    return name;
  auto login = http::find_header(x.headers, "coppice-user");
  return is_name(login, max_token_name_bytes, "._-@$")
           ? std::string{login} + '@' + x.peer
           : "HTTP from " + x.peer;
}

proto::TokenRole role_of(const http::request& x, const token_book* known,
                         int64_t now_ms) {
  if (!goes_by_token(x, known))
    return proto::ADMIN;
  return known->find(bearer_of(x), now_ms).value_or(proto::TOKEN_ROLE_UNKNOWN);
}

std::optional<http::response> refuse_strange_name(const http::request& x) {
  auto host = http::find_header(x.headers, "host");
  if (!host.empty() && !is_own_name(host))
    return http::problem(
      421, "misdirected_request",
      "this gateway serves this machine only: call it localhost or 127.0.0.1");
  return std::nullopt;
}

std::optional<http::response> refuse_page(const http::request& x) {
  auto site = http::find_header(x.headers, "sec-fetch-site");
  auto origin = http::find_header(x.headers, "origin");
  // Browsers send "none" for what users open themselves.
  if (origin.empty() && (site.empty() || site == "none"))
    return std::nullopt;
  if (!x.at_second_port)
    return http::problem(
      403, "forbidden",
      "web pages need a token here: services are served from the same address, "
      "so their pages could otherwise run commands");
  // The only pages on the second port are our own. A proxy replaces Host, so
  // the browser's word counts. It gives none over plain HTTP to another name,
  // which may be that of a stranger and resolve to the proxy.
  if (site.empty() ? origin == own_origin(x) : site == "same-origin")
    return std::nullopt;
  return http::problem(
    403, "forbidden",
    "a page from another address needs a token here, and so does the dashboard "
    "behind a proxy; 'coppice token create' creates one");
}

std::optional<http::response>
admit(const http::request& x, const token_book* known, int64_t now_ms,
      proto::TokenRole least, bool admits_members) {
  return admit_with(guard_api, x, known, now_ms, least, admits_members);
}

std::optional<http::response>
admit_to_service(const http::request& x, const token_book* known,
                 int64_t now_ms, bool is_by_host) {
  return admit_with(is_by_host ? refuse_other_site : guard_prefix, x, known,
                    now_ms, proto::OPERATOR, false);
}

bool may_be_api_client(const http::request& x) {
  return is_own_name(http::find_header(x.headers, "host"))
         || bearer_of(x).starts_with(token_prefix);
}

void strip_tokens(http::request& x, const token_book* known, bool is_public) {
  if (known && !goes_by_token(x, known))
    return;
  std::erase_if(x.headers, [&](auto& y) {
    if (y.first != "authorization")
      return false;
    auto token = bearer_in(y.second);
    return !is_public
           || (token.starts_with(token_prefix)
               && (!known || !known->name_of(token).empty()
                   || token.starts_with(task_token_prefix)));
  });
}

} // namespace coppice::api
