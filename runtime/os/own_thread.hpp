// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <functional>
#include <system_error>
#include <thread>

namespace coppice {

/// Runs *f* in a new, detached thread.
/// @returns False if no thread could be created; *f* has not run then.
inline bool run_in_own_thread(const std::function<void()>& f) {
  try {
    std::thread{f}.detach();
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

} // namespace coppice
