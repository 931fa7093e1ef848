// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Ownership of services, and the resource caps for members' services.

#pragma once

#include "proto/service.pb.h"
#include "proto/sharing.pb.h"
#include "proto/token.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Returns the resources that all instances of members' services in *product*
/// book together.
proto::Room resources_of_services(const std::vector<proto::ServiceRow>& all,
                                  const std::string& product);

/// Returns a product's caps minus the resources *taken* by its services.
proto::ProductLimits minus_services(proto::ProductLimits x,
                                    const proto::Room& taken);

/// Sets `run_as` of a service to the user who applies it.
void adapt_to_owner(const proto::PersonRow& owner, proto::ServiceSpec& x);

/// Checks that a member's service fits into the caps of its product.
/// @param all The services that exist.
/// @returns `forbidden`
result<> check_member_service(const proto::ServiceSpec& x,
                              std::vector<proto::ServiceRow> all,
                              const proto::ProductLimits& caps);

} // namespace coppice
