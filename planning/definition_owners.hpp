// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Who may replace a flow, a trigger or a calendar.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

#include <string>
#include <vector>

namespace coppice {

/// @returns `invalid_argument` if a task in *x* has `private_env`.
result<> check_no_private_env(const proto::DefinitionCommand& x);

/// Checks that a member changes only their own definitions, and that no new
/// definition uses a flow of another person who is a member.
/// @returns If the caller is not a member: a warning for each definition of
///          another person that the request replaces or removes.
result<std::vector<std::string>> check_owners(const table_view& view,
                                              const proto::Request& x);

/// Answers a request for the definitions that its author has from some files.
proto::FlowsReply find_origins(const table_view& view, const proto::Request& x);

} // namespace coppice
