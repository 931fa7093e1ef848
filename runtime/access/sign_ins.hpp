// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <chrono>
#include <string>
#include <vector>

// A sign-in is a token that is issued for a client's credential. It has the
// credential's name and role, and is valid only while the credential is. A
// browser can also sign in with a token, and is signed out when that ends.

namespace coppice {

inline constexpr std::chrono::days browser_sign_in_life{30};

inline constexpr std::chrono::minutes link_life{10};

/// Returns whether *x* is a sign-in that depends on a credential.
inline bool needs_credential(const proto::TokenRow& x) {
  return !x.holder().empty()
         && (x.parent().empty() || x.holder_since_ms() != 0);
}

/// @param now_ms Unix time in milliseconds.
/// @param validity The configured lifetime of a credential.
proto::TokenRow make_sign_in(const proto::SignInRequest& x, int64_t now_ms,
                             std::chrono::milliseconds validity);

/// Returns the command with which a browser signs in or out.
/// @param tokens The tokens and sign-ins that are not revoked.
/// @param hash Of the new sign-in.
/// @returns `not_found` if the browser's token is not valid; `conflict` if it
///          is of the wrong type.
result<proto::TokenCommand>
plan_browser_change(const proto::SignInRequest& x,
                    const std::vector<proto::TokenRow>& tokens,
                    const std::string& hash, int64_t now_ms,
                    std::chrono::milliseconds validity);

/// Removes the sign-ins whose credentials are revoked. Sign-ins that are not
/// for browsers get the expiry time of their credential.
/// @param credentials Must have `is_revoked` filled in.
void reconcile_sign_ins(std::vector<proto::TokenRow>& tokens,
                        const std::vector<proto::CredentialRow>& credentials,
                        const proto::TrustRow& trust);

/// Names the tokens that outlast the revocation of *name*, although that user
/// has created them. Empty if there are none.
std::string
describe_surviving_tokens(const std::vector<proto::TokenRow>& tokens,
                          const std::string& name);

} // namespace coppice
