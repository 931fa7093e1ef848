// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/atoms.hpp"

#include <chrono>

namespace coppice {

/// Sends *self* a tick at the next multiple of *interval* on its clock, so that
/// the actors of an idle node all wake up at the same moment.
void schedule_tick(auto* self, std::chrono::nanoseconds interval) {
  auto now = self->clock().now();
  self->scheduled_send(self, now + interval - now.time_since_epoch() % interval,
                       atom::tick::value);
}

} // namespace coppice
