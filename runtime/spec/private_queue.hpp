// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <algorithm>
#include <string>
#include <string_view>

// Private queues hold tasks that only their owner can lease, over HTTP. The
// owner's own commands run these tasks, so the leases book no resources.

namespace coppice {

/// Identifies a private queue. Each owner and product has its own namespace.
struct private_queue {
  std::string_view owner;
  std::string_view product;
  std::string_view name;
};

/// Prefix of the label that matches the tasks of a queue with its clients.
inline constexpr std::string_view queue_label_prefix = "@queue=";

/// Returns the label of the queue *x*. It is stored in task classes, so the
/// result must never change.
std::string label_of_queue(const private_queue& x);

/// Returns whether the labels of a class or a client are those of a queue.
bool has_queue_label(const auto& labels) {
  return std::ranges::any_of(
    labels, [](auto& x) { return x.starts_with(queue_label_prefix); });
}

result<> check_private_queue(const proto::TaskSpec& x);

} // namespace coppice
