// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/product_defaults.hpp"

#include "runtime/text/duration.hpp"

#include <algorithm>
#include <chrono>

namespace coppice {

namespace {

/// A run and a call in a private queue hold no resources themselves.
bool holds_resources(const proto::TaskSpec& x) {
  return !x.has_flow() && x.queue().empty();
}

} // namespace

proto::TaskSpec product_defaults_for(const proto::TaskSpec& x,
                                     const proto::ProductLimits& limits) {
  proto::TaskSpec out;
  std::chrono::milliseconds time{limits.default_timeout_ms()};
  if (const std::chrono::milliseconds max{limits.max_timeout_ms()};
      max.count() > 0 && (time.count() == 0 || time > max))
    time = max;
  auto& own = x.timeouts();
  if (time.count() > 0 && holds_resources(x) && !own.has_total()
      && to_milliseconds(own.attempt()).count() == 0) {
    // A Slurm job always has the limit for attempts, which its commands show.
    auto& to = *out.mutable_timeouts();
    *(own.has_attempt() ? to.mutable_attempt() : to.mutable_total())
      = to_proto(time);
    out.set_has_default_timeout(true);
  }
  if (limits.has_default_ram_bytes() && x.has_exec()
      && x.exec().resources().ram_bytes() == 0) {
    out.mutable_exec()->mutable_resources()->set_ram_bytes(
      limits.default_ram_bytes());
    out.set_has_default_ram(true);
  }
  return out;
}

void clear_product_defaults(proto::TaskSpec& x) {
  if (x.has_default_timeout()) {
    if (x.timeouts().has_attempt())
      x.mutable_timeouts()->mutable_attempt()->Clear();
    x.mutable_timeouts()->clear_total();
  }
  if (x.has_default_ram())
    x.mutable_exec()->mutable_resources()->clear_ram_bytes();
  x.clear_has_default_timeout();
  x.clear_has_default_ram();
  // An emptied message must equal a missing one.
  x.mutable_timeouts();
  if (x.has_exec())
    x.mutable_exec()->mutable_resources();
}

result<> check_max_timeout(const proto::TaskSpec& x, int64_t max_ms) {
  const std::chrono::milliseconds max{max_ms};
  auto is_within = [max](auto& limit) {
    return to_milliseconds(limit).count() > 0 && to_milliseconds(limit) <= max;
  };
  for (auto& job : x.flow().flow().jobs())
    if (auto& own = job.task().timeouts();
        own.has_total() || to_milliseconds(own.attempt()).count() > 0)
      if (auto okay = check_max_timeout(job.task(), max_ms); !okay)
        return error{okay.error().code,
                     "job " + job.name() + ": " + okay.error().message};
  if (max_ms == 0 || !holds_resources(x) || is_within(x.timeouts().total())
      || is_within(x.timeouts().attempt()))
    return ok();
  return error{ec::invalid_argument,
               "the tasks of this product may run for at most "
                 + format_duration(max)
                 + " at a time; give a shorter time limit, or ask an admin to "
                   "raise --max-timeout"};
}

} // namespace coppice
