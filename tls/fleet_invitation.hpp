// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// The invitations of fleets. Nobody stores them: any manager can check one with
// the key of the CA. No I/O.

#include "proto/api.pb.h"
#include "tls/renewal.hpp"

#include <string>

namespace coppice::tls {

/// Makes the invitation that *x* asks for.
/// @pre *by* is a manager's credential.
result<proto::Invitation>
invite_fleet(const credential& by, const proto::InviteRequest& x,
             const proto::TrustRow& trust, int64_t now);

/// Verifies a worker's fleet invitation, and returns a grant.
/// @pre *by* is a manager's credential.
result<std::string> admit_to_fleet(const credential& by,
                                   const proto::JoinRequest& x,
                                   const proto::TrustRow& trust, dates when);

} // namespace coppice::tls
