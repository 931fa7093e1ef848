// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/token.pb.h"
#include "runtime/error.hpp"

#include <cstddef>
#include <string>
#include <string_view>

// Rules for bearer tokens, shared by all code that makes, keeps or checks them.

namespace coppice {

inline constexpr size_t max_token_name_bytes = 64;

/// Size of a SHA-256 hash.
inline constexpr size_t token_hash_bytes = 32;

/// Number of random bytes in a token.
inline constexpr size_t token_secret_bytes = 32;

/// Maximum number of tokens: each gateway keeps all of them in memory and
/// compares each with the one in a request.
inline constexpr size_t max_tokens = 1'000;

/// Sign-ins that a name keeps of each type: links, browsers and programs.
inline constexpr size_t max_sign_ins = 8;

/// Browsers that can be signed in with one token, which a team may share.
inline constexpr size_t max_browsers_per_token = 100;

/// Checks a change before it is made: name, role, size of the hash, times.
/// @returns `invalid_argument` with the reason.
result<> check_token_change(const proto::TokenCommand& x);

inline bool is_role(proto::TokenRole x) noexcept {
  return x == proto::MEMBER || (x >= proto::VIEWER && x <= proto::ADMIN);
}

/// Returns the name of a role: "viewer"; "unknown" for one of a newer version.
std::string_view role_name(proto::TokenRole x) noexcept;

/// Parses the name of a role.
/// @returns `invalid_argument` that lists the roles, if *text* is none of them.
result<proto::TokenRole> parse_role(std::string_view text);

inline constexpr std::string_view token_is_invalid
  = "the token is unknown, has expired or was revoked";

/// Prefix that tells tokens from other secrets.
inline constexpr std::string_view token_prefix = "coppice_";

/// Renders a secret as the token that users see: `token_prefix` and base64url.
/// @pre *secret* has `token_secret_bytes`.
std::string render_token(std::string_view secret);

/// Returns what is stored of a token: the SHA-256 hash of its text as sent.
std::string hash_token(std::string_view token);

/// Compares two hashes in constant time, so as not to leak where they differ.
bool is_same_hash(std::string_view x, std::string_view y) noexcept;

} // namespace coppice
