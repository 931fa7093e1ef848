// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/trigger/firing_place.hpp"
#include "storage/tables/table_view.hpp"

#include <optional>
#include <string>
#include <vector>

// What nodes report about the triggers that they start by themselves.

namespace coppice {

/// Returns the node that may have started the same firing without anybody
/// knowing: the former owner of the service, if it is cut off, or has only just
/// come back and may not have reported it yet. Empty if there is none.
/// @param now_ms A date.
std::string find_doubt(const table_view& view, const proto::NodeFiring& x,
                       int64_t now_ms);

/// Returns the end of a firing, to be announced to triggers, once the reports
/// of the nodes decide it; `nullopt` before that.
std::optional<proto::RunEnd> find_end(const table_view& view,
                                      const proto::NodeFiring& x);

/// Returns a row for each firing whose end has not been announced: nodes that
/// no longer count may have decided it.
std::vector<proto::NodeFiring> find_untold(const table_view& view,
                                           const std::string& trigger);

/// Adds the firings of a trigger on its nodes, the latest first.
/// @param limit Maximum number of firings.
void add_node_firings(const table_view& view, const proto::Trigger& x,
                      uint32_t limit, proto::FiringsReply& out);

} // namespace coppice
