// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/guarded.hpp"

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>

#include <functional>
#include <memory>

namespace coppice {

/// Spawns an actor, again for each of its restarts.
using actor_maker = std::function<caf::actor()>;

/// The handle of an actor that its supervisor may replace. Copies follow the
/// same actor. Thread-safe.
template <class Handle>
class current_actor {
public:
  /// Returns the latest start of the actor; invalid if there was none.
  Handle get() const {
    return handle_->with(std::identity{});
  }

  /// Records a start, and returns its handle for the supervisor.
  caf::actor set(const Handle& x) const {
    handle_->with([&](Handle& y) { y = x; });
    return caf::actor_cast<caf::actor>(x);
  }

private:
  std::shared_ptr<guarded<Handle>> handle_
    = std::make_shared<guarded<Handle>>();
};

} // namespace coppice
