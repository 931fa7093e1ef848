// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace coppice::http {

/// What became of one request, for the access log. The server and the forwarder
/// fill it in, on the thread of the server.
struct access_entry {
  using clock = std::chrono::steady_clock;

  /// Records that the request has started waiting for an instance of its
  /// service.
  void hold(clock::time_point now) {
    held_since = held_since.value_or(now);
  }

  /// Records that the request has stopped waiting, if it was.
  void release(clock::time_point now) {
    held += now - std::exchange(held_since, std::nullopt).value_or(now);
  }

  /// When the request headers arrived.
  std::chrono::system_clock::time_point date = std::chrono::system_clock::now();
  clock::time_point began = clock::now();
  std::string peer;

  // From the request, as sent; empty if its headers could not be read.
  std::string method;
  std::string target;
  std::string host;
  std::string forwarded_for;

  /// HTTP status; 0 if no response was started.
  unsigned status = 0;
  /// Bytes of the response body that were available to send.
  uint64_t bytes = 0;
  /// Whether the whole response was written to the socket.
  bool is_complete = false;
  /// From *began* to the end of the answer.
  clock::duration took{};

  /// Empty unless the request is for a service.
  std::string service;
  /// The Idempotency-Key that the service gets.
  std::string id;
  /// How many times the gateway has sent the request to an instance.
  uint32_t deliveries = 0;
  /// The instance and node of the last delivery.
  uint32_t instance = 0;
  std::string node;
  /// Time that it waited for an instance, without the current wait.
  clock::duration held{};
  std::optional<clock::time_point> held_since;
};

} // namespace coppice::http
