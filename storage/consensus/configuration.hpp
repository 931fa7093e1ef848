// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// A member of a group. One that does not vote gets every entry but counts in
/// no majority: a newcomer starts this way, and votes once it has caught up.
struct member_record {
  uint64_t id = 0;
  bool votes = true;

  friend bool operator==(const member_record&, const member_record&) = default;
};

/// Encodes the members of a group for the log. Equal sets give equal bytes.
/// @returns `ec::invalid_argument` if nobody votes, or an id is 0 or appears
///          twice.
/// @relates member_record
result<std::string> encode_members(std::vector<member_record> xs);

/// Decodes the members of a group, ordered by id.
/// @returns `ec::corrupt_store` if *conf* is not a configuration.
/// @relates member_record
result<std::vector<member_record>> decode_members(std::string_view conf);

/// Returns whether *xs* and *ys* differ by exactly one change: a member joins,
/// leaves, or starts or stops voting. Then any majorities of the two overlap
/// (Ongaro, "Consensus: bridging theory and practice", 4.1).
/// @relates member_record
bool is_one_change(const std::vector<member_record>& xs,
                   const std::vector<member_record>& ys);

/// Returns the ids of the members that vote.
/// @relates member_record
std::vector<uint64_t> voters_of(const std::vector<member_record>& xs);

} // namespace coppice
