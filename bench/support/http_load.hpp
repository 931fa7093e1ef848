// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coppice::bench {

/// Clients on this machine that repeat the same request, each over one
/// persistent connection and as soon as it has its answer.
struct http_load {
  uint16_t port = 0;
  /// The request as sent.
  std::string request;
  /// Every answer must have this status, and a Content-Length.
  int status = 200;
  /// Every answer must have this body, if there is one.
  std::optional<std::string> body;
  size_t connections = 1;
  /// Not measured: time to set up connections, here and behind the server.
  std::chrono::milliseconds warm_up{300};
  std::chrono::milliseconds span{1'000};
};

/// Results of a load.
struct http_figures {
  double per_second = 0;
  /// Time from the request to the last byte of its answer, in microseconds.
  double p50_us = 0;
  double p99_us = 0;
  uint64_t answers = 0;
  /// Connections that were lost or failed, and answers that were wrong or
  /// missing, including those of the warm-up.
  uint64_t errors = 0;
  /// Description of the first error.
  std::string first_error;
};

/// Runs *x* against a server, in the calling thread.
/// @relates http_load
http_figures run_http_load(const http_load& x);

} // namespace coppice::bench
