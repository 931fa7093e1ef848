// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace coppice::trial {

/// Expected end of a task, according to what was acknowledged.
enum class fate {
  succeeds,
  cancelled,
  /// It was asked to stop while it ran: it is cancelled, unless it was faster.
  asked_to_stop,
  /// An answer was lost.
  either,
};

/// The operations of one client that were acknowledged, in order.
struct history {
  struct accepted {
    fate expected = fate::succeeds;
    /// The spec as it was submitted, with its key.
    proto::TaskSpec spec;
  };

  /// Records an accepted task.
  void on_submit(const std::string& id, proto::TaskSpec spec);

  /// Records the answer to a request to cancel a task.
  void on_cancel(const std::string& id, const proto::CancelReply::Item& said);

  /// Records the answer to a request to retry a task.
  void on_retry(const std::string& id, const proto::RetryReply::Item& said);

  /// Records that new tasks of *product* go to *shard*.
  void on_bind(const std::string& product, uint32_t shard);

  std::map<std::string, accepted> tasks;
  /// The ids of *tasks*, oldest first.
  std::vector<std::string> order;
  /// The latest shard of each product.
  std::map<std::string, uint32_t> bound;
  int binds = 0;
  int cancels = 0;
  int retries = 0;
  /// Answers that must not occur.
  std::vector<std::string> faults;
};

} // namespace coppice::trial
