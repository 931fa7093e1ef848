// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/dispatcher.hpp"
#include "tests/runtime/dispatch/memory_queue.hpp"

#include <string>
#include <vector>

namespace coppice::test {

/// A dispatcher with a queue in memory. Class 1 takes one slot of any worker.
struct dispatcher_fixture {
  dispatcher_fixture() {
    aut.define_class(1, "exec", {});
  }

  /// Queues *n* tasks of *product* and tells the dispatcher.
  void add(uint32_t product, uint32_t task_class, size_t n, int priority = 0) {
    for (size_t i = 0; i < n; ++i) {
      queue_position at{priority, 1, ++sequence};
      queue.waiting[{product, task_class}].insert(at);
      aut.mark_ready(product, task_class, at);
    }
  }

  /// Settles *x* as granted, so it leaves the queue.
  void grant(const dispatcher::pick& x) {
    auto& waiting = queue.waiting[{x.id.product, x.task_class}];
    std::erase_if(waiting,
                  [&](auto& at) { return at.sequence == x.id.sequence; });
    aut.settled(x.id, true);
  }

  dispatcher aut;
  memory_queue queue;
  uint64_t sequence = 0;
  worker_key n1{"n1", 1};
  worker_key n2{"n2", 1};
  worker_key n3{"n3", 1};
  std::vector<std::string> exec{"exec"};
};

} // namespace coppice::test
