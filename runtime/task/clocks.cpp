// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/task/clocks.hpp"

#include "runtime/text/duration.hpp"

namespace coppice {

proto::TimeLimit time_limit_of(const clocks& x) {
  proto::TimeLimit out;
  out.set_limit_ms(x.attempt.count());
  out.set_warn_after_ms(x.warn_after.count());
  out.set_warn_signal(x.warn_signal);
  return out;
}

std::string describe_timeout(proto::Reason why, const clocks& x) {
  if (why == proto::ATTEMPT_TIMEOUT)
    return "the attempt ran for too long"
           + (x.attempt.count() > 0 ? ", " + format_duration(x.attempt) : "")
           + " (--attempt-timeout, timeouts.attempt)";
  auto is_stall = why == proto::STALLED;
  auto length = is_stall ? x.stall : x.total;
  return std::string{is_stall ? "the task made no progress for too long"
                              : "the task took too long in total"}
         + (length.count() > 0 ? ", " + format_duration(length) : "")
         + (is_stall ? " (--stall-timeout, timeouts.stall)"
                     : " (--timeout, timeouts.total)");
}

std::string describe_silence(std::string_view who,
                             std::chrono::milliseconds patience,
                             const clocks& limits) {
  return std::string{who} + " was silent for " + format_duration(patience)
         + (limits.is_patient
              ? " (lease.patience, --no-answer)"
              : " (lease.duration, or timeouts.noAnswer if that is longer)");
}

} // namespace coppice
