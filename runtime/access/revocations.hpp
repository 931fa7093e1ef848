// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/tls.pb.h"

#include <cstdint>

// Nodes save the revocations of names and tokens outside their data folders,
// and repeat those that a restore has undone.

namespace coppice {

/// Maximum number of revoked tokens and sign-ins that are remembered.
inline constexpr int max_revoked_tokens = 4'000;

/// @param now_ms Unix time in milliseconds.
proto::RevokedToken revocation_of(const proto::TokenRow& x, int64_t now_ms);

/// Adds the revocations in *x* to *to*, and forgets tokens that have expired.
/// Beyond the limit, it forgets the oldest sign-ins before any other token.
void merge_revocations(proto::TrustRow& to, const proto::TrustRow& x,
                       int64_t now_ms);

/// Returns the revocations in *x* that *known* does not have.
proto::TrustRow missing_revocations(const proto::TrustRow& known,
                                    const proto::TrustRow& x);

} // namespace coppice
