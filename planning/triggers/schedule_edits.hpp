// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/triggers/trigger_planner.hpp"
#include "proto/api.pb.h"
#include "proto/command.pb.h"
#include "storage/tables/table_view.hpp"

#include <cstdint>

// A change of a schedule or calendar affects only later due times. An earlier
// one that has yet to start still does, if the new schedule has it too.

namespace coppice {

/// Adds to a change of definitions where the due times of its triggers
/// continue. Until the change is applied, *planner* must not be given a later
/// time than *now_ms*.
/// @param origin On a node: the definitions of the cluster that *x* copies.
void add_schedule_edits(const table_view& view, const trigger_planner& planner,
                        int64_t now_ms, proto::DefinitionCommand& x,
                        const proto::FollowReply& origin = {});

} // namespace coppice
