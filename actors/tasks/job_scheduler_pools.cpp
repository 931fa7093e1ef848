// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the JOB_SCHEDULER that keeps pools within their limits when a
// product moves from shard to shard.

#include "actors/replies.hpp"
#include "actors/tasks/job_scheduler.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Pause before other shards are asked again.
constexpr auto ask_again = std::chrono::seconds{1};

constexpr auto answer_patience = std::chrono::seconds{10};

} // namespace

void job_scheduler_state::ask_other_shards(const table_view& view,
                                           const queue_bindings& xs) {
  for (auto& [number, binding] : xs) {
    auto product = get_product(view, number);
    if (!product || !options.cluster || !asks_for_pools.insert(number).second)
      continue;
    proto::Request request;
    request.mutable_list()->set_product(product->name());
    request.mutable_list()->set_pooled_before(binding);
    // Checking the queues again repeats the question, for the earliest binding
    // in any of them.
    auto later = [this, number = number] {
      asks_for_pools.erase(number);
      ready_queues all;
      for (auto& [needs, task_class] : classes)
        if (!needs.pools.empty())
          all.items.push_back({number, task_class});
      self->delayed_send(self, ask_again, std::move(all));
    };
    self->request(options.cluster, answer_patience, std::move(request))
      .then(
        [this, number = number, binding = binding,
         later](const proto::Reply& reply) {
          if (reply.has_error() || reply.list().tasks_size() > 0)
            later();
          else
            clear_pools(number, binding);
        },
        [later](const caf::error&) { later(); });
  }
}

void job_scheduler_state::clear_pools(uint32_t product, uint32_t binding) {
  asks_for_pools.erase(product);
  auto& known = pools_clear_to[product];
  known = std::max(known, binding);
  for (auto& [needs, number] : classes)
    if (!needs.pools.empty())
      queue.mark_ready(product, number);
  schedule_dispatch();
}

} // namespace coppice
