// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

// The idempotency keys of events, in the tables of the cluster group.

namespace coppice {

/// When an idempotency key was stored.
struct event_key_age {
  /// Number of its event.
  uint64_t event = 0;
  /// State time.
  int64_t time_ms = 0;
};

/// Returns the number of the event with this key.
std::optional<uint64_t> find_event_key(const table_view& view,
                                       std::string_view key);

/// @pre The key is not known.
void put_event_key(table_view& view, std::string_view key, event_key_age age);

/// Erases the oldest key if it is older than *limit* by both event number and
/// time.
void expire_event_key(table_view& view, event_key_age limit);

} // namespace coppice
