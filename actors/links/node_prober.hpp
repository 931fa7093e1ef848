// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/links/tcp_dial.hpp"

#include <caf/fwd.hpp>

#include <chrono>
#include <functional>
#include <string>

namespace coppice::net {

/// Tries to connect to *address* (HOST:PORT) without blocking the caller, and
/// calls *f* once with the result, from any thread.
using node_prober = std::function<void(const std::string& address,
                                       std::function<void(probe_result)> f)>;

/// Returns a prober that dials in a new thread each time, for at most
/// *patience*.
node_prober thread_prober(caf::actor_system& sys,
                          std::chrono::milliseconds patience
                          = std::chrono::milliseconds{500});

} // namespace coppice::net
