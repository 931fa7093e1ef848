// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/share/product_limits.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

namespace coppice {

/// Limits for the search for tasks to remove.
struct history_limits {
  /// How long a task is kept after its end.
  std::chrono::milliseconds keep{std::chrono::hours{7 * 24}};

  /// Maximum number of rows that one step reads: readers must be short.
  size_t max_rows = 1'000;

  /// Maximum number of tasks that one step returns, for a single command.
  size_t max_ids = 500;

  /// How long the key of a run that a schedule started is kept.
  std::chrono::milliseconds firings{std::chrono::hours{400 * 24}};
  /// The option `dedupe.window`, which bounds *of_successes* from below.
  std::chrono::milliseconds dedupe_window{0};
  /// Replaces *keep* for the successful tasks of these products.
  std::map<uint32_t, std::chrono::milliseconds> of_successes{};

  /// Sets *of_successes*.
  void set_products(const limits_by_product& xs);

  /// Returns how long a task of *product* is kept that has ended like *x*.
  std::chrono::milliseconds keep_for(uint32_t product,
                                     const proto::TaskRow& x) const;

  /// Returns the shortest time for which a task of *product* is kept.
  std::chrono::milliseconds shortest(uint32_t product) const;

  /// Likewise for all products.
  std::chrono::milliseconds shortest() const;
};

/// Result of a step.
struct history_step {
  /// Tasks that ended long enough ago, ordered by id.
  std::vector<task_id> due;

  /// The walk is complete; the next step starts over.
  bool finished = false;
};

/// Walks in steps over the tasks of a shard to find those that ended long
/// enough ago to be removed. Needs no index: within one binding of a product,
/// ids are in order of submission, and a task ends after it was submitted. So
/// once a task was submitted too recently, none after it can be due.
///
/// Old tasks that have not ended, or are kept longer, are read again by each
/// walk.
class history_walk {
public:
  // -- constructors, destructors, and assignment operators --------------------

  explicit history_walk(const history_limits& xs) : limits_(xs) {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  /// Continues where the last step ended.
  /// @param now_ms State time, Unix time in milliseconds.
  /// @param elapsed How long this walk has lasted. A long one may be slower
  ///                than tasks end, so its limits grow with each
  ///                `history_pause`, up to 16 times.
  history_step step(const table_view& view, int64_t now_ms,
                    std::chrono::nanoseconds elapsed = {});

  void set_limits(history_limits xs) {
    limits_ = std::move(xs);
  }

  /// Makes the next step start over.
  void restart() noexcept {
    after_ = {};
  }

private:
  // -- member types -----------------------------------------------------------

  /// What a step may still read and return.
  struct budget {
    size_t rows = 0;
    size_t ids = 0;

    bool is_spent() const noexcept {
      return rows == 0 || ids == 0;
    }
  };

  // -- modifiers --------------------------------------------------------------

  /// Continues until it finds a task that is too recent, and then skips
  /// the rest of its binding; or until a limit or the end is reached.
  /// @returns Whether there was a task.
  bool walk_on(const table_view& view, int64_t now_ms, budget& left,
               history_step& out);

  // -- member variables -------------------------------------------------------

  history_limits limits_;

  /// Position at which the last step ended.
  task_id after_;
};

/// Returns the pause between two walks: a small part of the time that tasks are
/// kept anyway.
std::chrono::milliseconds history_pause(std::chrono::milliseconds keep);

} // namespace coppice
