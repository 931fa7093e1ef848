// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/service/local_services.hpp"

#include <chrono>
#include <string>

// Rules by which a node assesses the health of a service's process.

namespace coppice {

bool is_hung(const local_service& x, const process_findings& found);

/// Returns what is wrong with a process that is ready; empty if nothing is.
/// @param save_trouble Why its last save failed; empty if it did not.
std::string warning_of(const local_service& x, const process_findings& found,
                       const std::string& save_trouble);

/// How long a stopping process may keep serving, from the moment that it was
/// asked to stop.
struct leave_times {
  /// Time limit for WebSockets and event streams.
  std::chrono::milliseconds streams{0};
  /// Time limit for all other requests.
  std::chrono::milliseconds requests{0};
};

/// Returns how long a stopping instance may take to finish its streams and its
/// requests.
leave_times leave_times_of(const proto::ServiceSpec& x);

} // namespace coppice
