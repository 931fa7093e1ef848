// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/regeneration.pb.h"
#include "runtime/error.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

// Names, texts and checks for all regenerations.

namespace coppice {

inline constexpr size_t max_regeneration_words = size_t{1} << 10;

/// Number of regenerations that a group remembers.
inline constexpr size_t max_regenerations = 1'000;

inline constexpr int max_evidence = 16;

/// Start of the report of a node that came back, but could not take its new
/// program or configuration.
inline constexpr auto unrenewed
  = "it goes on with its former program and configuration";

/// Returns the name of *x* as shown to users, e.g. "drain".
const char* describe(proto::RegenerationPhase x) noexcept;

/// @relates describe
const char* describe(proto::RegenerationCause x) noexcept;

/// @relates describe
const char* describe(proto::RegenerationEnd x) noexcept;

/// Returns the target for users: "node n1", or "service web/0 on node n1".
std::string describe_target(const proto::RegenerationRow& x);

/// Renders a vital for users: "memory 512 MiB of 1.0 GiB, 32 MiB more each hour
/// for 3h, full in 16h".
std::string describe(const proto::Vital& x);

/// Share of a limit at which it counts as reached.
inline constexpr double full_share = 0.95;

/// Returns whether an instance with these vitals must be regenerated whatever
/// happened before: it hangs, or has reached a limit that it began below.
bool is_urgent(const google::protobuf::RepeatedPtrField<proto::Vital>& xs);

/// Returns whether the target of *x* is an instance of a service, and not a
/// node.
inline bool is_of_service(const proto::RegenerationRow& x) {
  return !x.service().empty();
}

inline bool is_under_way(const proto::RegenerationRow& x) {
  return x.outcome() == proto::UNDER_WAY;
}

bool same_target(const proto::RegenerationRow& x,
                 const proto::RegenerationRow& y);

/// Returns *x* for users, with Unix times instead of state times.
proto::RegenerationRow with_dates(proto::RegenerationRow x);

/// Adds *n* regenerations with outcome *x* to the counts.
void count_regeneration(
  google::protobuf::RepeatedPtrField<proto::RegenerationCount>& to,
  proto::RegenerationEnd x, uint64_t n = 1);

/// Returns how many regenerations ever had which outcome.
/// @param kept All remembered regenerations, in order.
google::protobuf::RepeatedPtrField<proto::RegenerationCount>
count_regenerations(const std::vector<proto::RegenerationRow>& kept);

/// Returns what the *limit* of a `RegenerationsRequest` means.
inline size_t regenerations_to_list(uint32_t limit) {
  return limit == 0 ? 20 : std::min<size_t>(limit, max_regenerations);
}

/// Orders rows of several groups, latest first, and applies that *limit*.
/// @pre They are `with_dates`.
void keep_latest(std::vector<proto::RegenerationRow>& xs, uint32_t limit);

/// Checks the names and sizes of a regeneration that is about to begin.
/// @returns `invalid_argument` with what is wrong.
result<> check_regeneration(const proto::RegenerationRow& x);

} // namespace coppice
