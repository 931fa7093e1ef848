// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/tracking/space_plan.hpp"
#include "proto/command.pb.h"
#include "storage/query/class_walk.hpp"
#include "storage/query/firing_walk.hpp"
#include "storage/query/history_walk.hpp"

#include <chrono>
#include <optional>
#include <vector>

namespace coppice {

/// Decides when a leader removes tasks that ended long ago, the keys of
/// their triggers, and the classes that no task has.
class history_sweep {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct moment {
    time_point now;
    int64_t state_ms = 0;
    int64_t wall_ms = 0;
  };

  struct step {
    /// If present, no step is due until `on_removed` or `on_failure`.
    std::optional<proto::ForgetCommand> command;
    bool has_more = false;
  };

  /// The first sweep begins after a `history_pause`.
  explicit history_sweep(const history_limits& limits = {},
                         time_point now = {});

  bool is_due(time_point now) const {
    return !is_proposing_ && now >= due_at_;
  }

  const history_limits& limits() const {
    return limits_;
  }

  /// Applies the products' own limits.
  void set_products(const limits_by_product& xs, time_point now);

  /// Keeps time without the lead from counting as time that a sweep has taken.
  void postpone(time_point now);

  /// @pre `is_due`
  step next(const table_view& view, moment at);

  void on_removed() {
    is_proposing_ = false;
  }

  /// Starts over after a pause.
  void on_failure(time_point now);

  /// Returns whether to query the store of files now, for `on_store`.
  bool take_store_query(time_point now);

  /// Starts a sweep if the space of old results is needed.
  void on_store(const table_view& view, const store_usage_info& x, moment at);

private:
  /// Adds the keys of runs that are long gone.
  /// @returns Whether there may be more.
  bool add_firings(const table_view& view, moment at,
                   proto::ForgetCommand& out);

  /// Adds unused classes.
  /// @returns Whether there may be more.
  bool add_classes(const table_view& view, moment at,
                   proto::ForgetCommand& out);

  /// Adds what concerns the tasks that have stored results.
  void add_results(const table_view& view, history_step& found, moment at,
                   proto::ForgetCommand& out);

  history_limits limits_;
  limits_by_product products_;
  /// What the last walk has kept for its results.
  std::map<uint32_t, task_space> kept_;
  std::chrono::milliseconds files_grace_{0};
  time_point store_due_at_;
  history_walk tasks_;
  firing_walk firings_;
  class_walk classes_;
  /// The result of the last walk, as far as it has not been proposed.
  std::vector<uint32_t> unused_classes_;
  time_point due_at_;
  time_point firings_due_at_;
  time_point classes_due_at_;
  bool is_proposing_ = false;
};

} // namespace coppice
