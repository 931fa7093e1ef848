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

/// Checks that a member changes only their own definitions.
/// @returns If the caller is not a member: a warning for each definition of
///          another person that the request replaces or removes.
result<std::vector<std::string>> check_owners(const table_view& view,
                                              const proto::Request& x);

/// Checks that a trigger that runs under its owner's uid starts only flows of
/// that owner. Otherwise the author of such a flow could run code as that uid.
result<> check_flow_owners(const table_view& view, const std::string& owner,
                           const proto::FlowRun& x);

/// Answers a request for the definitions that its author has from some files.
proto::FlowsReply find_origins(const table_view& view, const proto::Request& x);

} // namespace coppice
