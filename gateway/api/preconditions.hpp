// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/routes.hpp"

#include <optional>

// Lets a client tie an action to the state that it has seen.

namespace coppice::api {

/// Returns whether *x* has the header If-Match, and its route can check that.
bool has_precondition(const routed_call& x);

/// Returns the answer that refuses *x*, unless its object is unchanged.
/// @param reply To the request of the route's `precondition`, with `Shown`.
std::optional<http::response> check_precondition(const routed_call& x,
                                                 const proto::Reply& reply);

/// Gives each route for an action its `precondition`.
void add_preconditions(std::vector<route>& xs);

} // namespace coppice::api
