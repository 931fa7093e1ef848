// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "storage/tables/table_view.hpp"

#include <functional>
#include <string>
#include <vector>

namespace coppice {

/// What the cluster group must write before runs may end.
struct end_news {
  /// For the triggers that wait for them.
  std::vector<proto::NoteCommand> events;
  proto::DefinitionCommand last_runs;
};

/// @param is_awaited Tells whether any trigger waits for an event.
end_news
plan_end_news(const table_view& view, const proto::EndedRequest& x,
              const std::function<bool(const std::string&)>& is_awaited);

} // namespace coppice
