// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/node_list.pb.h"
#include "runtime/health/node_entry.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace coppice {

/// Decodes the card of a node; returns an empty one if it is malformed.
proto::NodeCard decode_card(std::string_view x);

/// Fills *out* with what the list says about a node, with the reason for its
/// state as a note for users.
/// @param shift_ms Offset from state time of the cluster group to Unix time;
///                 without it, deadlines are left out.
void describe(const node_entry& x, std::optional<int64_t> shift_ms,
              proto::Node& out);

/// Returns whether nobody counts on a node that is gone: it was in a fleet, or
/// has been away for an hour.
/// @param now_ms Unix time.
bool is_written_off(const node_entry& x, const proto::NodeCard& card,
                    int64_t now_ms);

} // namespace coppice
