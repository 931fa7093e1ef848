// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <caf/fwd.hpp>

namespace coppice {

/// Gives an actor system the `node_clock`, and threads that share one queue and
/// sleep as much as they can: a wake-up costs more than most handlers.
///
/// The first actor that a handler makes ready waits for that handler's thread,
/// unless another thread is or gets awake. So only an actor with its own thread
/// may block until another has answered.
void use_node_scheduler(caf::actor_system_config& cfg);

} // namespace coppice
