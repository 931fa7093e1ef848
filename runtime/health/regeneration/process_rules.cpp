// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/process_rules.hpp"

#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Time that a stopping process gets to close its streams after their deadline.
constexpr std::chrono::milliseconds stream_grace{1'000};

/// Number of requests in a row that must time out before users get a warning.
constexpr uint64_t timeouts_before_warning = 2;

} // namespace

bool is_hung(const local_service& x, const process_findings& found) {
  return x.hang_timeout_ms > 0 && found.silence.count() >= x.hang_timeout_ms;
}

std::string warning_of(const local_service& x, const process_findings& found,
                       const std::string& save_trouble) {
  if (x.memory_limit > 0
      && static_cast<double>(found.initial_memory)
           >= full_share * static_cast<double>(x.memory_limit))
    return oversized_warning;
  if (x.answers->timeouts() >= timeouts_before_warning)
    return "all its requests time out after "
           + format_duration(std::chrono::milliseconds{x.request_timeout_ms});
  return save_trouble.empty() ? found.gauge_trouble : save_trouble;
}

leave_times leave_times_of(const proto::ServiceSpec& x) {
  leave_times out{drain_of(x), request_timeout_of(x)};
  // Only an explicitly configured drain time may exceed the request timeout.
  if (x.has_drain_ms())
    out.requests = std::max(out.requests, out.streams + stream_grace);
  out.streams = std::min(out.streams, out.requests - stream_grace);
  return out;
}

} // namespace coppice
