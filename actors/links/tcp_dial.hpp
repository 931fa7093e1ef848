// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace coppice::net {

/// Connects to *host*. The deadline covers all addresses of the host together,
/// but not the resolution of its name, which follows the system's rules.
/// @returns A socket descriptor, or `ec::unreachable`.
result<int> tcp_dial(const std::string& host, uint16_t port,
                     std::chrono::milliseconds deadline);

/// What an attempt to connect reveals about the listener.
enum class probe_result : uint8_t {
  /// Somebody accepts connections, or at least the kernel does so for them.
  reached,
  /// The machine is up, but nobody listens.
  refused,
  /// Nothing answers, or the address is invalid.
  unreachable,
  /// This node could not dial.
  untried,
};

/// Connects to *host* like `tcp_dial`, and hangs up.
probe_result tcp_probe(const std::string& host, uint16_t port,
                       std::chrono::milliseconds deadline);

} // namespace coppice::net
