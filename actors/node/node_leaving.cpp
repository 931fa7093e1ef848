// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/node_leaving.hpp"

#include "runtime/health/leave_watch.hpp"
#include "runtime/os/boot_time.hpp"
#include "runtime/os/log.hpp"
#include "runtime/service/local_services.hpp"
#include "worker/folders/unsaved_work.hpp"

#include <utility>

namespace coppice {

std::function<void()> make_leave_check(const node_config& config,
                                       const node_start& start,
                                       const node_commands& commands,
                                       const local_services& services) {
  // Add two seconds to the stop timeout, because the next check may come that
  // late.
  leave_watch watch{{config.worker.idle_exit, config.worker.lifetime,
                     config.keeper.stop_timeout + std::chrono::seconds{2}}};
  return [&, watch, starts = uint64_t{0}, has_left = false]() mutable {
    using enum leave_watch::verdict;
    auto& pool = *commands.pool;
    auto before = std::exchange(starts, pool.starts());
    auto next = watch.look(
      std::chrono::floor<std::chrono::milliseconds>(read_boot_time())
        - start.keeper_began,
      before != starts || pool.taken(true) > 0 || !services.empty());
    if (next == close)
      pool.close();
    auto leaves
      = next == old
        || (next == idle && !commands.runs_own_tasks()
            && !has_unstored_outputs(config) && !has_unreported_ends(config));
    if (!leaves || std::exchange(has_left, true))
      return;
    log::info("node {} will stop: it has reached worker.{}", config.node.id,
              next == old ? "lifetime" : "idle_exit");
    start.stop();
  };
}

} // namespace coppice
