// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <chrono>
#include <string>
#include <vector>

// A sign-in is a token that is issued for a client's credential. It has the
// credential's name and role, and is valid only while the credential is.

namespace coppice {

inline constexpr std::chrono::days browser_sign_in_life{30};

/// @param now_ms Unix time in milliseconds.
/// @param validity The configured lifetime of a credential.
proto::TokenRow make_sign_in(const proto::SignInRequest& x, int64_t now_ms,
                             std::chrono::milliseconds validity);

/// Removes the sign-ins whose credentials are revoked. Sign-ins that are not
/// for browsers get the expiry time of their credential.
/// @param credentials Must have `is_revoked` filled in.
void reconcile_sign_ins(std::vector<proto::TokenRow>& tokens,
                        const std::vector<proto::CredentialRow>& credentials,
                        const proto::TrustRow& trust);

/// Names the tokens that outlast the revocation of *name*, although they have
/// that name or were created by it. Empty if there are none.
std::string
describe_surviving_tokens(const std::vector<proto::TokenRow>& tokens,
                          const std::string& name);

} // namespace coppice
