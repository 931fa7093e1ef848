// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/share/holdings.hpp"

#include <cstdint>
#include <string>

namespace coppice {

/// A queued task, and the allocation and limits of its product.
struct fair_share_info {
  std::string product;
  proto::ProductLimits limits;
  resources held;
  /// Total resources of all workers.
  resources capacity;
  /// What the task takes.
  resources size = 1;
  int64_t waited_ms = 0;
  /// Time since an attempt of the product began or ended.
  int64_t unchanged_ms = 0;
  /// The product's tasks keep arriving faster than they start.
  bool is_growing = false;
  /// The task waits so that a larger one can start within the product's cap.
  bool yields_to_larger_task = false;
};

/// Adds to the explanation of a waiting task how shares and caps affect it.
/// @param now_ms Unix time in milliseconds.
/// @pre *out* has the task, and its first line explains the wait in terms of
///      workers.
void explain_share(const fair_share_info& x, int64_t now_ms,
                   proto::ExplainReply& out);

} // namespace coppice
