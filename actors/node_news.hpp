// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/node_entry.hpp"
#include "runtime/lease/worker_key.hpp"
#include "storage/tables/state_clock.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <vector>

namespace coppice {

/// Tells the parts of a node that speak for it whether the cluster has accepted
/// this start. Until then they must be silent: if another node with the same id
/// is alive, the cluster would take it for dead.
using registration_check = std::function<bool()>;

/// Pause before a part asks that again.
inline constexpr auto registration_pause = std::chrono::milliseconds{20};

/// From STATE_MONITOR: changed rows of the node list; at first, all of them.
struct node_news {
  std::shared_ptr<const std::vector<node_entry>> rows;
  /// State time of the cluster group, as far as it is known here. Deadlines in
  /// the rows refer to it.
  std::shared_ptr<const state_clock> time{};
};

/// Listener for changes of the node list.
using node_listener = caf::typed_actor<caf::reacts_to<node_news>>;

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::worker_key)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::node_news)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::node_listener)
