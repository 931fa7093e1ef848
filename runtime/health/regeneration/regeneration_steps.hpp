// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/health/regeneration/regeneration_facts.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

// The phases of a regeneration, as a function of what is known. A new leader
// continues where the old one stopped, and gives the phase its full time again.

namespace coppice {

/// Timeouts of the phases.
struct regeneration_limits {
  using ms = std::chrono::milliseconds;

  /// Time for the node to prepare; then the regeneration is rolled back, since
  /// the node may be cut off.
  ms quiesce{15'000};
  /// Time for services to move; the rest stays until the next phase.
  ms move{20'000};
  /// Time for tasks to stop after the deadline; then they stop with the node.
  ms drain_grace{30'000};
  /// Time to save state; then the node goes on as it was, with its state.
  ms capture{120'000};
  /// Time from the end of the process to the registration of the next one.
  ms restart{120'000};
  /// Time for services that only this node can run to be ready again; then the
  /// node goes on without them.
  ms restore{60'000};
  /// Time for the new start to be measured.
  ms verify{60'000};
  /// Time for a service instance to get its turn: it serves meanwhile, and the
  /// other instances may be many, or broken.
  ms turn{24 * 3'600'000};
  /// The same once it has reached a limit; then it goes ahead of the others.
  ms urgent_turn{2'000};
  /// Time for it to stop from then on: its requests may take long.
  ms leave{600'000};
};

/// Returns the next step of *row*, if it is due.
/// @param now_ms State time, for the drain deadline.
std::optional<proto::RegenerationStep>
next_step(const proto::RegenerationRow& row, const regeneration_facts& facts,
          const regeneration_limits& limits, int64_t now_ms);

/// Returns what happens to the services of a node before its restart.
proto::VitalsReply::Services
services_before_restart(const proto::RegenerationRow& row,
                        const regeneration_facts& facts,
                        const regeneration_limits& limits);

/// Returns the vitals of a service instance with names that are unique within
/// its node: "memory of web/0".
google::protobuf::RepeatedPtrField<proto::Vital>
vitals_in_node(const proto::VitalsRequest::Instance& x);

/// Returns whether the wear is gone: each vital in *evidence* that is still
/// measured is clearly below its former value.
/// @param now Current vitals.
bool is_cured(const google::protobuf::RepeatedPtrField<proto::Vital>& evidence,
              const google::protobuf::RepeatedPtrField<proto::Vital>& now);

} // namespace coppice
