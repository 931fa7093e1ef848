// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Isolates the events of members from those of other people.

#pragma once

#include "proto/command.pb.h"

#include <string_view>

namespace coppice {

/// Returns whether a member may read an event: one about a node, or about their
/// own products.
bool is_visible_to(const proto::PersonRow& member, const proto::Event& x);

/// Returns whether an event may start a trigger. Its data becomes part of a
/// command, so a trigger that runs under its owner's uid takes events only from
/// the owner, admins and the cluster.
/// @param owner Empty if the cluster has no row for the trigger's owner.
bool may_start(const proto::Event& x, std::string_view trigger_product,
               const proto::PersonRow& owner);

} // namespace coppice
