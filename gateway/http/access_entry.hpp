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

  /// Records that the request waits for an instance of its service.
  void hold(clock::time_point now) {
    held_since = held_since.value_or(now);
  }

  /// Records that it waits no longer, if it did.
  void release(clock::time_point now) {
    held += now - std::exchange(held_since, std::nullopt).value_or(now);
  }

  /// When its head had arrived.
  std::chrono::system_clock::time_point date = std::chrono::system_clock::now();
  clock::time_point began = clock::now();
  std::string peer;

  // As sent, and empty if the head could not be read.
  std::string method;
  std::string target;
  std::string host;
  std::string forwarded_for;

  /// 0 if no answer began.
  unsigned status = 0;
  /// Size of the answer's body, as far as it was there to be sent.
  uint64_t bytes = 0;
  /// Whether the whole answer was handed to the system.
  bool is_complete = false;
  /// From *began* to the end of the answer.
  clock::duration took{};

  /// Empty unless the request is for a service.
  std::string service;
  /// The Idempotency-Key that the service gets.
  std::string id;
  uint32_t deliveries = 0;
  /// Where it was delivered last.
  uint32_t instance = 0;
  std::string node;
  /// Time that it waited for an instance, without the current wait.
  clock::duration held{};
  std::optional<clock::time_point> held_since;
};

} // namespace coppice::http
