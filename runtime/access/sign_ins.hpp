// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <chrono>
#include <string>
#include <vector>

// A sign-in is a token that comes from a client's credential. It has that name
// and role, and ends with it.

namespace coppice {

inline constexpr std::chrono::days browser_sign_in_life{30};

/// @param now_ms Unix time in milliseconds.
/// @param validity That of a credential.
proto::TokenRow make_sign_in(const proto::SignInRequest& x, int64_t now_ms,
                             std::chrono::milliseconds validity);

/// Removes the sign-ins whose credentials are no longer trusted, and lets those
/// of programs last as long as theirs.
/// @param credentials With `is_revoked`.
void follow_credentials(std::vector<proto::TokenRow>& tokens,
                        const std::vector<proto::CredentialRow>& credentials,
                        const proto::TrustRow& trust);

/// Names the tokens that outlast the revocation of *name*, although they have
/// that name or were created by it. Empty if there are none.
std::string mention_tokens(const std::vector<proto::TokenRow>& tokens,
                           const std::string& name);

} // namespace coppice
