// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <functional>
#include <system_error>
#include <thread>

namespace coppice {

/// Runs *f* in a new thread, which nobody joins.
/// @returns False at the limit of processes; *f* has not run then.
inline bool run_in_own_thread(const std::function<void()>& f) {
  try {
    std::thread{f}.detach();
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

} // namespace coppice
