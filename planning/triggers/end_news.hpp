// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "storage/tables/table_view.hpp"

#include <functional>
#include <string>
#include <vector>

namespace coppice {

/// What the cluster group must record about runs before they may end.
struct end_news {
  /// Events for the triggers that wait for these ends.
  std::vector<proto::NoteCommand> events;
  /// Updates of the last run of each flow and trigger.
  proto::DefinitionCommand last_runs;
};

/// Returns the events and last-run records for the ends in *x*.
/// @param is_awaited Returns whether any trigger waits for an event name.
end_news
plan_end_news(const table_view& view, const proto::EndedRequest& x,
              const std::function<bool(const std::string&)>& is_awaited);

} // namespace coppice
