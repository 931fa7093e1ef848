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

/// Removes from *x* what *client* may not see.
void censor_reply(const proto::Identity& client, proto::Reply& x);

/// Returns a service without its environment.
proto::ServiceRow without_secrets(proto::ServiceRow x);

/// Returns whether the answer to a `CheckTokenRequest` is final: the token is
/// not valid, or the managers are too old to tell.
bool is_token_refused(const proto::Error& x);

} // namespace coppice
