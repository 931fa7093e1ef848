// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/consensus/log_store.hpp"
#include "storage/consensus/replica.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace coppice {

/// Prepares a log store for an engine: checks the options, bootstraps an empty
/// log, resets one that is behind the tables, and begins a new term if this is
/// the only voter.
/// @param applied Last entry in the tables behind the log; see
///                `replica::start`.
/// @returns The new contents of the store, or why the replica must not start.
result<log_image> prepare_log(const replica_options& options, log_store& store,
                              const log_base& applied);

/// Returns the snapshot that makes the engine treat everything up to *applied*
/// as committed; `nullopt` if the tables are empty.
/// @pre *x* was prepared.
std::optional<log_base> snapshot_at(const log_image& x, uint64_t applied);

/// Returns the founders of the group, if its log still begins with them.
std::vector<uint64_t> founders_of(log_store& store);

} // namespace coppice
