// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What a member sees of the cluster.

#pragma once

#include "proto/api.pb.h"

namespace coppice {

/// Removes from a reply what *member* may not see. Of other people's work, id,
/// name, owner, state and size remain.
void censor_for_member(const proto::PersonRow& member, proto::Reply& x);

} // namespace coppice
