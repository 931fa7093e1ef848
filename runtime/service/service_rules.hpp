// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"
#include "runtime/error.hpp"
#include "runtime/spec/label_rules.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace coppice {

inline constexpr uint32_t max_service_instances = 100;

/// Maximum size of the address that an instance announces.
inline constexpr size_t max_service_address_bytes = 300;

/// Stands for the port in the command and the environment of a process.
inline constexpr std::string_view port_word = "{port}";

/// Name of the measurement that says how long a process has not answered.
inline constexpr auto silence_vital = "silence";

/// The warning of an instance that is at its limit as soon as it is ready.
/// Nodes send it and the planner compares it, so it is part of the protocol.
inline constexpr auto oversized_warning
  = "it needs its whole memory_limit just to start";

/// The same for one that fails its visitors.
inline constexpr auto failing_warning = "it answers most requests with 5xx";

/// A service that fails this often in a short time keeps crashing.
inline constexpr int crash_loop_failures = 3;

/// Checks the name of a service: 1 to 64 characters of [A-Za-z0-9._-].
/// @returns `ec::invalid_argument` with the reason.
result<> check_service_name(std::string_view x);

/// Checks a service against every rule in `proto/service.proto` before it is
/// accepted.
/// @returns `ec::invalid_argument` with the field, what is wrong with it, and
///          what to do.
result<> check_service(const proto::ServiceSpec& x);

/// Returns the label rules of a spec that was checked when it was applied.
std::vector<label_rule> label_rules_of(const proto::ServiceSpec& spec);

/// Returns whether a service may run on a node of *fleet*: it is empty, or the
/// labels of the service ask for it.
bool accepts_fleet(const proto::ServiceSpec& spec, const std::string& fleet);

/// Returns whether the state of a service is kept in a journal.
bool has_journal(const proto::ServiceSpec& x);

/// Returns the number of instances that should run.
uint32_t instances_of(const proto::ServiceSpec& x);

/// Returns the shard that keeps the journal of a new service.
/// @param shards Number of shards, not 0.
uint32_t journal_shard(std::string_view service, uint32_t shards);

/// Returns whether an instance has ended for good in its epoch.
bool is_over(const proto::ServicePlace& x);

/// Returns whether an instance has a node, and has neither ended nor been asked
/// to leave.
bool is_staying(const proto::ServicePlace& x);

/// Returns the spec that an instance with this revision starts with.
const proto::ServiceSpec& spec_at(const proto::ServiceRow& row,
                                  uint64_t revision);

/// Returns whether an instance is left alone while its node is regenerated: a
/// daemon, or one that takes long to stop.
bool outlives_restart(const proto::ServiceRow& row,
                      const proto::ServicePlace& x);

/// Returns the number of instances that are ready, with one place or two.
uint32_t ready_instances(const proto::ServiceRow& row);

/// Returns the number of instances that have proven the current revision.
uint32_t proven_instances(const proto::ServiceRow& row);

/// Returns the name of *x* as shown to users.
const char* describe(proto::ServiceStatus x) noexcept;

/// Returns whether *x* only records where the data of an instance is that the
/// service no longer has.
bool is_scaled_away(const proto::ServiceRow& row, const proto::ServicePlace& x);

/// Returns how to start an instance that has data on another node, as a clause.
std::string describe_fresh_start(const proto::ServiceRow& row,
                                 uint32_t instance);

} // namespace coppice
