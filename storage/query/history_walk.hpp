// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/share/product_limits.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/query/stored_results.hpp"
#include "storage/tables/table_view.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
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
  /// Whether tasks with stored results stay longer, until their space is
  /// needed. A product's own history limits that.
  bool keeps_results = false;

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

/// How much a walk removes of the tasks that a product keeps for their results.
struct removal_quota {
  uint64_t bytes = 0;
  /// The size that is assumed for the inputs of a task.
  uint64_t input_bytes = 0;
};

/// Result of a step.
struct history_step {
  /// Tasks that ended long enough ago, ordered by id.
  std::vector<task_id> due;

  /// The walk is complete; the next step starts over.
  bool finished = false;

  /// Tasks that stay for their results, and still have their idempotency keys.
  std::vector<task_id> expired_keys{};

  /// For each product: the space in the store of files that *due* has because
  /// of its `removal_quota`.
  std::map<uint32_t, uint64_t> freed{};

  /// With *finished*: the tasks that stay for their results, by product.
  std::map<uint32_t, task_space> kept{};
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

  /// Makes this walk remove the oldest results of some products.
  void set_quotas(std::map<uint32_t, removal_quota> xs) {
    quotas_ = std::move(xs);
  }

  /// Makes the next step start over.
  void restart() noexcept {
    after_ = {};
    quotas_.clear();
    kept_.clear();
    leaving_.clear();
  }

  // -- properties -------------------------------------------------------------

  bool has_begun() const noexcept {
    return after_ != task_id{};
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

  /// Decides whether a task that is due, and part of no other, stays for its
  /// results.
  bool stays(const table_view& view, const task_id& id,
             const proto::TaskRow& row, int64_t now_ms, budget& left,
             history_step& out);

  // -- member variables -------------------------------------------------------

  history_limits limits_;

  /// Position at which the last step ended.
  task_id after_;

  std::map<uint32_t, removal_quota> quotas_;

  std::map<uint32_t, task_space> kept_;

  /// The tasks with parts that this walk has returned.
  std::set<task_id> leaving_;
};

/// Returns the pause between two walks: a small part of the time that tasks are
/// kept anyway.
std::chrono::milliseconds history_pause(std::chrono::milliseconds keep);

} // namespace coppice
