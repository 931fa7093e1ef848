// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <algorithm>
#include <string>
#include <string_view>

// Private queues: tasks that only their owner can lease, over HTTP. The owner's
// own commands run them, so their leases book nothing.

namespace coppice {

/// The same name is a different queue for each owner and product.
struct private_queue {
  std::string_view owner;
  std::string_view product;
  std::string_view name;
};

/// Begins the label that ties the class of a queue to its clients.
inline constexpr std::string_view queue_label_prefix = "@queue=";

/// Returns that label. Classes are stored, so the result must never change.
std::string label_of_queue(const private_queue& x);

/// Returns whether the labels of a class or a client are those of a queue.
bool has_queue_label(const auto& labels) {
  return std::ranges::any_of(
    labels, [](auto& x) { return x.starts_with(queue_label_prefix); });
}

result<> check_private_queue(const proto::TaskSpec& x);

} // namespace coppice
