// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/message.hpp"
#include "proto/api.pb.h"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

// Who may ask what. Pure functions.

namespace coppice::api {

/// Answer of a gateway that does not know the tokens yet.
inline constexpr auto tokens_unknown
  = "not ready yet: this gateway has not received the tokens from the cluster";

/// The tokens of the cluster at one moment.
class token_book {
public:
  token_book() = default;

  /// @param is_open See `http.anonymous`.
  explicit token_book(const proto::TokensReply& x, bool is_open = true);

  /// Returns whether every request needs a token. Sign-ins do not cause that,
  /// but expired tokens do: access must not open up because time passes.
  bool is_required() const noexcept;

  /// Returns what the bearer of *token* may do; `nullopt` if it is unknown, has
  /// expired, or is a link. Takes the same time for any token.
  std::optional<proto::TokenRole> find(std::string_view token,
                                       int64_t now_ms) const;

  /// Returns whether *token* is a link of `coppice login`.
  bool is_link(std::string_view token) const;

  /// Returns the bearer of *token* for `Request.by`; empty if it is not known.
  std::string name_of(std::string_view token) const;

private:
  std::vector<proto::TokenRow> rows_;
  bool is_open_ = true;
};

/// Returns the token in the header Authorization; empty if there is none.
std::string_view bearer_token(const http::header_list& headers);

/// Returns the answer to a token that is not valid.
http::response refuse_token();

/// Decides whether a request is served, whatever it asks for.
///
/// Once the cluster has tokens, each request needs one, wherever it comes from.
/// Without any, this machine may do everything, except for strangers and pages
/// in a browser. All others may do nothing, unless they have signed in.
/// @param known The tokens; null if they are not known yet, and then nobody is
///              served.
/// @param now_ms Unix time in milliseconds.
/// @param least The role that is needed; `TOKEN_ROLE_UNKNOWN` for none.
/// @param admits_members The cluster checks what a member asks there.
/// @returns an answer that refuses the request, or `nullopt`.
std::optional<http::response>
admit(const http::request& x, const token_book* known, int64_t now_ms,
      proto::TokenRole least, bool admits_members = false);

/// Like `admit`, for a request to a service that is not public. Pages in a
/// browser may read there, and those of the same address may also send changes
/// and open WebSockets.
/// @param is_by_host Whether the header Host is a declared name of the service.
std::optional<http::response>
admit_to_service(const http::request& x, const token_book* known,
                 int64_t now_ms, bool is_by_host = false);

/// Returns whether the API could serve a request, judged by its looks: it has a
/// token like ours, or calls the gateway by a name of this machine.
bool may_be_api_client(const http::request& x);

/// Removes the headers Authorization that are meant for the gateway. A public
/// service gets all but the tokens of this cluster; any other gets them only as
/// long as the cluster has no tokens.
void strip_tokens(http::request& x, const token_book* known, bool is_public);

/// Returns whether a request has a token that could have been created after
/// *known* was read.
bool may_have_new_token(const http::request& x, const token_book& known);

/// Returns the token of an attempt that a request has; empty if it has none.
std::string task_token_of(const http::request& x);

/// Returns the row that stands for such a token until it must be checked again.
proto::TokenRow task_token_row(std::string_view token,
                               const proto::CheckTokenReply& x, int64_t now_ms);

/// Returns whether a request from this machine relies on needing no token, but
/// comes through a proxy, or from neither root nor the node's user.
bool is_stranger(const http::request& x, const token_book* known,
                 http::exchange& connection);

/// Returns who asks, for the list of events: the bearer of the token, or the
/// address, after the login in the header Coppice-User if there is one.
std::string author_of(const http::request& x, const token_book* known);

/// Returns the role of the sender.
/// @pre `admit` let the request pass.
proto::TokenRole role_of(const http::request& x, const token_book* known,
                         int64_t now_ms);

// As long as the node's user needs no token, neither does that user's browser.
// No page knows a token.

/// Refuses a request to a foreign name that resolves to this machine: the page
/// that it came from believes to speak to its own server.
std::optional<http::response> refuse_strange_name(const http::request& x);

/// Refuses a request that a page makes behind its user's back, except for pages
/// of the dashboard, which has the second port.
std::optional<http::response> refuse_page(const http::request& x);

} // namespace coppice::api
