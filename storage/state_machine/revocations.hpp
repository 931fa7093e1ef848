// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/tls.pb.h"
#include "storage/state_machine/commands.hpp"

#include <string>

// What commands of the cluster group and a restore do to revoke access.

namespace coppice::state_machine {

/// Returns whether the format records revoked tokens, and whether revoking a
/// name includes its token and its triggers.
bool keeps_revocations(context ctx);

/// Erases a token, and the sign-ins that were opened with it.
void end_token(context ctx, const proto::TokenRow& x);

/// Like `end_token`, but no restore brings the token back.
void revoke_token(context ctx, const proto::TokenRow& x);

/// Pauses a trigger, and drops its events so that no later owner runs them.
void suspend_trigger(context ctx, const proto::DefinitionRow& x);

/// Applies the revocations in *x* that the tables do not have. What was created
/// after a revocation stays.
void repeat_revocations(context ctx, const proto::TrustRow& x);

} // namespace coppice::state_machine
