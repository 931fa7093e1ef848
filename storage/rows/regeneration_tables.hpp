// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/regeneration.pb.h"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <optional>
#include <vector>

// Regenerations: of nodes and services in the tables of the cluster group, and
// of tasks in those of their shard. Only the state machine changes them.

namespace coppice {

std::optional<proto::RegenerationRow> get_regeneration(const table_view& view,
                                                       uint64_t number);

/// Returns all regenerations in order: those under way, and the last that
/// ended.
std::vector<proto::RegenerationRow> get_regenerations(const table_view& view);

void put_regeneration(table_view& view, const proto::RegenerationRow& x);

/// Gives *x* the next number, and keeps the last *most* rows. Only in a shard.
void append_regeneration(table_view& view, proto::RegenerationRow x,
                         uint64_t most);

void erase_regeneration(table_view& view, uint64_t number);

} // namespace coppice
