// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/lease/worker_key.hpp"
#include "storage/tables/table_view.hpp"

#include <optional>

namespace coppice {

/// Detects a start of the whole cluster, not only of some managers: none of
/// those present at the last check is still running. The leader records who is
/// present, and the start with it, so a start is recorded once.
/// @param self Start of the manager that leads.
/// @param settled There was time to notice if a manager listed as healthy is
///                gone.
/// @returns The command that the leader must propose, if any.
std::optional<proto::NoteCommand>
note_start(const table_view& view, const worker_key& self, bool settled);

} // namespace coppice
