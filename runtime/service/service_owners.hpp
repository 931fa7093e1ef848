// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Who may change a service, and what a member's services may take.

#pragma once

#include "proto/service.pb.h"
#include "proto/sharing.pb.h"
#include "proto/token.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Returns what all instances of the members' services in a product book.
proto::Room room_of_services(const std::vector<proto::ServiceRow>& all,
                             const std::string& product);

/// Returns the caps that are left for tasks.
proto::ProductLimits minus_services(proto::ProductLimits x,
                                    const proto::Room& taken);

/// Gives a service the `run_as` of whoever applies it.
void adapt_to_owner(const proto::PersonRow& owner, proto::ServiceSpec& x);

/// Checks that a member's service fits into the caps of its product.
/// @param all The services that exist.
/// @returns `forbidden`
result<> check_member_service(const proto::ServiceSpec& x,
                              std::vector<proto::ServiceRow> all,
                              const proto::ProductLimits& caps);

} // namespace coppice
