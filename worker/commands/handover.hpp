// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/worker/kept_attempt.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

// How commands pass from one incarnation of a node to the next.

namespace coppice {

/// Tells the launcher that no node needs some commands any more.
using command_forgetter = std::function<void(std::vector<uint64_t>)>;

/// What the actors of a node know about the next incarnation. Thread-safe.
struct handover {
  /// During this regeneration, the program on disk has been asked whether it
  /// can adopt commands.
  std::atomic<bool> is_checked = false;
  /// False if the program on disk has answered that it cannot adopt commands.
  std::atomic<bool> is_possible = true;
  /// This process is ending, and the keeper will start another.
  std::atomic<bool> has_begun = false;

  /// Ends this process at once, so that the next one adopts its commands. An
  /// actor that fails while it holds commands calls this with the reason. It
  /// returns only if the node is stopping anyway.
  std::function<void(const std::string&)> end_process
    = [](const std::string&) {};
};

} // namespace coppice
