// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/commands/bench/load_pacer.hpp"
#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

// What a cluster offers to a benchmark, and which part of that limits a rate.

namespace coppice {

/// The resources for tasks of one kind and product, before a measurement.
struct bench_capacity {
  /// Returns how many of the tasks can run at once.
  size_t usable_slots() const;

  /// Returns how many of the tasks may be unfinished. That is at most half of
  /// the product's cap, so that other people can still submit.
  size_t max_unfinished() const;

  std::string kind;
  size_t slots = 0;
  size_t busy_slots = 0;
  /// 0: unknown.
  size_t processors = 0;
  proto::ProductLimits caps;
};

/// Returns whether healthy workers exist but none is connected to a shard's
/// leader, as happens briefly after a start or an election.
bool are_workers_connecting(const proto::NodesReply& nodes);

/// Adds up the workers that accept tasks of *kind*.
/// @returns `not_found` if such a task could not start even in an idle cluster.
result<bench_capacity> find_capacity(const proto::NodesReply& nodes,
                                     const proto::ProductLimits& caps,
                                     const std::string& kind);

/// Where the time of a throughput measurement went.
struct load_timing {
  bench_seconds elapsed{};
  /// The number of requests, multiplied by the round-trip time.
  bench_seconds in_round_trips{};
  /// Sums over all tasks: from submit to lease, and from lease to end.
  int64_t queued_ms = 0;
  int64_t leased_ms = 0;
};

/// Describes the competing work if that holds at least half of the slots;
/// otherwise returns an empty string.
std::string contention_limit(const bench_capacity& x);

/// Describes what limited a task rate; empty if that is not evident.
std::string throughput_limit(const bench_capacity& x, const load_timing& times);

} // namespace coppice
