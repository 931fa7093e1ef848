// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/request/request_table.hpp"

// Authorization of requests from authenticated clients.

namespace coppice {

/// Returns the role that *x* needs: that of its kind, unless its contents need
/// more.
request_role role_for(const proto::Request& x);

/// Checks the role, and makes *client* the author of *x*.
/// @returns `invalid_argument` that names both roles.
result<> admit_request(const proto::Identity& client, proto::Request& x);

/// Rejects a request from a fleet's node if it needs the admin role or creates
/// a token.
result<> check_fleet_rights(const proto::Request& x);

/// Hides the values of all variables in *x* if *role* is that of a viewer. The
/// node that has checked the role calls this for each reply.
void censor_reply(proto::TokenRole role, proto::Reply& x);

/// Returns a service with only the names of its variables.
proto::ServiceRow without_secrets(proto::ServiceRow x);

/// Returns whether the answer to a `CheckTokenRequest` is final: the token is
/// not valid.
bool is_token_refused(const proto::Error& x);

} // namespace coppice
