// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "proto/command.pb.h"
#include "runtime/lease/lease_book.hpp"
#include "runtime/task/attempt_key.hpp"

#include <cstdint>
#include <string>
#include <vector>

// How a leader judges attempts that it ends itself, and what that costs their
// tasks.

namespace coppice {

/// Number of consecutive attempts that may be lost before their nodes reported
/// a start, without costing a try. There is a limit because a task may kill its
/// node before the node can report.
inline constexpr uint32_t max_free_losses = 3;

/// The same for attempts that are lost with nodes of fleets, started or not.
inline constexpr uint32_t max_fleet_losses = 10;

/// Returns whether an attempt that is given up on a fleet's node is no try.
/// @param earlier See `judgement`.
bool is_spared_on_fleet(proto::Reason why,
                        const std::vector<proto::Attempt>& earlier);

/// Amends the end of an attempt that was lost with an incarnation of a node, if
/// users' code has crashed that. The culprit uses up a try, and nobody else
/// does.
/// @param successor The hello of a later incarnation.
void blame_crash(const proto::Hello& successor, uint64_t incarnation,
                 proto::FinishCommand::Item& x);

/// Returns the end of an attempt that its leader gives up.
/// @param x What the lease book knows about it.
/// @param why A clock that ran out, CANCEL_REQUESTED, or NODE_GONE.
/// @param earlier Previous attempts of the task, latest first; only the first
///                `max_free_losses` matter.
proto::FinishCommand::Item
judgement(const attempt_key& key, const lease_book::held& x, proto::Reason why,
          const std::vector<proto::Attempt>& earlier);

/// Returns the end of an attempt that provably never reached its node: it costs
/// no try.
proto::FinishCommand::Item never_started(const attempt_key& key);

/// Returns the end of an attempt that is leased to a node but not held by it.
/// @param x What the lease book knows of it, if anything. A started one was
///          dropped, as exclusive ones are when their lease may be lost.
proto::FinishCommand::Item judge_missing(const attempt_key& key,
                                         const lease_book::held* x);

/// Returns the claim of a node for an attempt that is not leased to it any
/// more; it will be refused and counted.
proto::FinishCommand::Item judge_obsolete(const attempt_key& key,
                                          const std::string& node);

/// What the end of an attempt says about the node that it ran on.
enum class node_evidence : uint8_t {
  nothing,
  /// The attempt succeeded.
  good,
  /// The attempt failed through its own error.
  bad,
};

/// Judges a proposed end. It counts against a node only if the node reports
/// that the attempt had started and hit an error of its own: not if it was
/// stopped, refused or lost, or if its leader gave it up.
node_evidence evidence_of(const proto::FinishCommand::Item& x);

/// Completes a `judgement` from the task's checkpoint: a new leader has heard
/// nothing from a node that died before it took over.
void add_checkpoint(const proto::CheckpointHead& head,
                    proto::FinishCommand::Item& x);

/// Returns why an attempt failed, as a one-line clause for users.
std::string cause_of(const proto::FinishCommand::Item& x);

} // namespace coppice
