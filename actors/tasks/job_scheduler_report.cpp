// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What `coppice inspect` shows of the JOB_SCHEDULER.

#include "actors/state_report.hpp"
#include "actors/tasks/job_scheduler.hpp"

#include <fmt/format.h>

#include <functional>

namespace coppice {

std::string inspect_state(const job_scheduler_state& x) {
  state_report out;
  out.line(fmt::format("{} workers", x.workers.size()));
  out.list("offers", x.workers, [&](auto& worker) {
    auto offer = worker.second.credit.available();
    return fmt::format(
      "{}: {} of {} slots, {} of {} MiB and {} of {} GPUs free{}",
      worker.first.node, offer.idle.slots, offer.total.slots,
      offer.idle.ram_mib, offer.total.ram_mib,
      render_gpus(offer.idle.milli_gpus), offer.total.whole_gpus(),
      x.stale.contains(worker.first) ? " (stale)" : "");
  });
  out.line(fmt::format("classes of tasks: {}", x.classes.size()));
  out.line(fmt::format("queues with waiting tasks: {}", x.queue.ready_pairs()));
  out.line(fmt::format("leases in progress: {}", x.queue.in_flight()));
  out.list("products in line", x.queue.describe_waiting(), std::identity{});
  out.list("reservations", x.queue.describe_reservations(), std::identity{});
  out.list("drained nodes", x.drained, std::identity{});
  out.list("quarantined nodes", x.quarantined, std::identity{});
  return out.text();
}

} // namespace coppice
