// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What a member sees of the cluster.

#pragma once

#include "proto/api.pb.h"

#include <set>
#include <string>

namespace coppice {

/// Removes from a reply what *member* may not see. Of other people's work, id,
/// name, owner, state and size remain.
/// @param services The services of the member's products, if *x* lists
///                 regenerations.
void censor_for_member(const proto::PersonRow& member, proto::Reply& x,
                       const std::set<std::string>& services = {});

} // namespace coppice
