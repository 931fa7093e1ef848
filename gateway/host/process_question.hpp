// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/upstream/upstream.hpp"
#include "runtime/service/local_services.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>

// HTTP requests that a node sends to its own service processes, for health
// checks and gauges.

namespace coppice::forward {

/// An HTTP request that the node sends to a local service process, such as a
/// health check.
struct process_question {
  /// Method and path, such as "GET /health"; empty to test only the TCP
  /// connection.
  std::string request;
  /// Timeout for the request.
  std::chrono::milliseconds patience{1'000};
  /// Maximum size of the body; 0: it is not read.
  size_t most_bytes = 0;
};

struct process_response {
  /// HTTP status; 0 if there was no response, or only a connection was tested.
  unsigned status = 0;
  std::string body{};
  /// Why it failed, as a clause that begins with its verb; empty if it did not.
  std::string trouble{};
};

/// Sends a request to a process, and records any response as a sign of life. A
/// status of 400 or more is a failure. Calls *done* later, unless *links* is
/// closed first.
void query_process(upstreams& links, const local_service& what,
                   const process_question& x,
                   std::function<void(process_response)> done);

} // namespace coppice::forward
