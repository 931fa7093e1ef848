// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/task.pb.h"
#include "runtime/lease/lease_book.hpp"

namespace coppice {

/// Completes a task from the tables with the state that only the leader's
/// memory has: whether the current attempt is running, its progress and its
/// usage.
/// @param held What the lease book knows about that attempt, or null.
void merge_live(const lease_book::held* held, proto::Task& x);

/// Does the same for the ranks of a gang.
void merge_live_ranks(const lease_book& book, proto::Task& x);

/// Adds a notice if commands have been idle for an hour.
/// @param now_ms Unix time in milliseconds.
void note_idle_tasks(const lease_book& book, int64_t now_ms,
                     proto::CountsReply& out);

/// Adds a warning if running tasks could not save their last checkpoints.
void warn_of_unsaved(const lease_book& book, proto::CountsReply& out);

/// Sets `CountsReply.parent_slots`: the slots of idle attempts that probably
/// wait for other tasks.
/// @returns Those attempts.
std::vector<attempt_key> count_parent_slots(const lease_book& book,
                                            proto::CountsReply& out);

} // namespace coppice
