// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/support/http_socket.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

// Clients that count with a native service, and a judge of how they were
// served. The service is `counter`, or another one that accepts POST /add?by=1.

namespace coppice::trial {

using trial_clock = std::chrono::steady_clock;

/// An addition that was answered.
struct addition {
  uint64_t answer = 0;
  trial_clock::time_point begun{};
  std::chrono::duration<double> took{0};
  uint32_t tries = 0;
};

/// A failed request, which was repeated.
struct setback {
  trial_clock::time_point begun{};
  trial_clock::time_point ended{};
  std::string what;
};

/// What the clients saw.
struct testimony {
  std::vector<addition> done;
  std::vector<setback> setbacks;
  /// Answers that were neither a success nor a reason to try again.
  std::vector<std::string> faults;
};

/// A pause with which clients use little processor time, while some request
/// still meets each restart.
inline constexpr auto gentle_pause = std::chrono::milliseconds{50};

/// Options of the clients.
struct counting_options {
  uint16_t port = 0;
  std::string service = "counter";
  size_t clients = 8;
  /// Pause between an answer and the next request of a client.
  std::chrono::milliseconds pause{0};
};

/// Clients that add 1 to a service through a gateway. Each has its own thread,
/// and each addition its own id. Unanswered requests are repeated with the same
/// id.
class counting_clients {
public:
  /// Starts the clients.
  explicit counting_clients(counting_options options);

  ~counting_clients();

  counting_clients(const counting_clients&) = delete;

  counting_clients& operator=(const counting_clients&) = delete;

  /// Stops the clients once their open requests are answered.
  testimony stop();

private:
  class one;

  std::atomic<bool> over_ = false;
  std::vector<std::unique_ptr<one>> all_;
  std::vector<std::thread> threads_;
};

/// Returns the count of a service, if it answers.
std::optional<uint64_t> counted(uint16_t port,
                                const std::string& service = "counter");

/// Compares what the clients were told with the count of the service.
/// @param value The count at the end.
/// @returns the faults.
std::vector<std::string> judge(const testimony& said,
                               std::optional<uint64_t> value);

/// Returns the quantile *share* of *xs*; 0 if there are none.
double quantile(std::vector<double> xs, double share);

/// Returns the duration of each addition in milliseconds.
std::vector<double> times_of(const std::vector<addition>& xs);

/// Prints the slowest of *xs* and when they began, to compare with the logs of
/// the nodes: at most *most* of those that took longer than *limit_ms*.
void print_slow(const std::vector<addition>& xs, double limit_ms,
                size_t most = 10);

} // namespace coppice::trial
