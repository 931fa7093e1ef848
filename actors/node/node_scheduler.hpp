// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <caf/fwd.hpp>

namespace coppice {

/// Gives an actor system the `node_clock`, and threads that share one queue and
/// sleep as much as they can: a wake-up costs more than most handlers.
///
/// The first actor that a handler makes runnable waits for that handler's
/// thread, unless another thread is awake or wakes up. So only a detached actor
/// may block while it waits for a reply.
void use_node_scheduler(caf::actor_system_config& cfg);

} // namespace coppice
