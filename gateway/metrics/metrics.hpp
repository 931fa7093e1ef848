// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/forward/forwarder.hpp"
#include "gateway/http/server.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace coppice::api {

/// Numbers of the process from the operating system; 0 if it does not tell.
struct process_numbers {
  double cpu_seconds = 0;
  uint64_t resident_bytes = 0;
  uint64_t virtual_bytes = 0;
  uint64_t open_fds = 0;
  uint64_t max_fds = 0;
};

/// Returns the numbers of this process.
process_numbers look_at_process();

/// Counts answers, and renders the gateway's own numbers in the text format of
/// Prometheus. Names and units follow its conventions. Used by one thread.
class metrics_book {
public:
  // -- modifiers --------------------------------------------------------------

  void add(const http::answered& x);

  // -- properties -------------------------------------------------------------

  /// @param node Name of this node.
  /// @param dropped_lines See `access_log::dropped`; absent without such a log.
  std::string render(std::string_view node, const http::server_counts& counts,
                     const forward::forward_counts& forwarded,
                     const process_numbers& process,
                     const std::vector<forward::service_traffic>& services = {},
                     std::optional<uint64_t> dropped_lines = {}) const;

private:
  /// Upper bounds in seconds; one more bucket has the rest.
  static constexpr std::array<double, 10> bounds{
    0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.25, 1, 5, 30};

  struct durations {
    std::array<uint64_t, bounds.size() + 1> buckets{};
    double sum = 0;
  };

  /// Nearly the start of the process, since the gateway is part of that.
  std::chrono::system_clock::time_point began_
    = std::chrono::system_clock::now();

  // Operations are those of the routes, so clients cannot make the maps grow.
  std::map<std::pair<std::string_view, unsigned>, uint64_t> requests_;
  std::map<std::string_view, durations> durations_;
};

} // namespace coppice::api
