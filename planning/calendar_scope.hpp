// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Which calendar a name refers to. The calendars of members belong to their
// products, so that two teams can both have "holidays". All others are global.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Returns the calendar that a trigger means by *name*. A member's trigger
/// prefers that of its product, and any other trigger the global one.
std::optional<proto::Calendar> find_calendar(const table_view& view,
                                             const proto::Trigger& x,
                                             const std::string& name);

/// Returns the calendar that the author of a `TriggersRequest` means by *name*.
std::optional<proto::Calendar> find_calendar(const table_view& view,
                                             const proto::Request& asked,
                                             const std::string& name);

/// Gives the calendars in a `ChangeFlowsRequest` their products and full names.
/// @returns `conflict` if a new one would replace the global calendar in a
///          trigger of another member.
result<> scope_calendars(const table_view& view, proto::Request& asked);

} // namespace coppice
