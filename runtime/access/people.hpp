// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Applies a person's `PersonRow` to their tasks: allowed products and Unix
// account.

#pragma once

#include "proto/task.pb.h"
#include "proto/token.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <string_view>

namespace coppice {

/// Returns whether clients on the machine of a node have this name without a
/// credential.
bool is_local_name(std::string_view x);

/// Returns whether a person's commands run under a separate uid.
inline bool runs_apart(const proto::PersonRow& x) {
  return x.is_member() || !x.account().empty();
}

/// @copydoc runs_apart
inline bool runs_apart(const proto::RunAs& x) {
  return x.member() != 0 || !x.account().empty();
}

bool has_product(const proto::PersonRow& x, std::string_view product);

/// @returns `forbidden` unless *member* may use *product*.
result<> check_own_product(const proto::PersonRow& member,
                           std::string_view product);

/// @returns `invalid_argument`
result<> check_person_change(const proto::PersonCommand& x);

/// Returns the owner and system account under which the work of *x* runs.
proto::RunAs run_as_for(const proto::PersonRow& x);

/// Checks that a member may submit a task's product and kind. Does not check
/// its files.
result<> check_member_task(const proto::PersonRow& member,
                           const proto::TaskSpec& x);

/// Gives an encoded spec the default product and the `run_as` of its owner, and
/// removes any other `run_as`. A spec that needs neither keeps its bytes.
/// @param owner Empty if the cluster has no row for the owner.
result<> adapt_to_owner(const proto::PersonRow& owner, std::string& spec);

} // namespace coppice
