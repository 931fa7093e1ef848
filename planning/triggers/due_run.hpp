// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/command.pb.h"
#include "runtime/batch.hpp"
#include "runtime/error.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/trigger/firing_place.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// Runs that triggers start, by a clock or because of an event.

namespace coppice {

/// Delay before a refused start of a run is retried, in seconds.
inline constexpr int64_t retry_pause_s = 1;

/// Age from which a run counts as late, in seconds.
inline constexpr int64_t late_after_s = 60;

/// Maximum number of late runs that start for a trigger.
inline constexpr size_t max_late_runs = 100;

/// A run that must start.
struct due_run {
  std::string trigger;
  /// Encoded spec.
  std::string spec;
  /// Idempotency key of the run.
  std::string key;
  /// Time for which the trigger starts it, Unix time in seconds.
  int64_t due = 0;
  /// Number of the event that caused it; 0 if there is none.
  uint64_t event = 0;
  /// Only the node that has the trigger's service may start it.
  bool is_of_service = false;
  /// The event that caused the run is in the trigger's backlog.
  bool is_backlogged = false;
  /// Seconds since it should have started.
  int64_t late_s = 0;

  /// Owner of the trigger.
  std::string owner{};
};

/// The outcome of trying to start a run.
struct run_fate {
  enum kind : uint8_t {
    /// The run has started, here or elsewhere.
    started,
    /// The start was refused, and must be retried a little later.
    refused,
    /// The run can never start.
    failed_for_good,
  };
  kind what = started;
  std::string why{};
};

/// Returns the outcome for the run at index *place* of a submit. Only an error
/// in the run itself is permanent, never one of its batch or of the cluster.
run_fate fate_in(const proto::Reply& reply, size_t place);

/// Copies the errors from *x*, the reply for a subset of the runs, into *all*.
/// *places* has the index in *all* of each run in the subset.
void add_outcomes(const proto::Reply& x, const std::vector<int>& places,
                  proto::SubmitReply& all);

/// Runs to start for the triggers that are due. They fit into one submit.
class trigger_plan {
public:
  explicit trigger_plan(batch_limit limit)
    : room_(limit),
      steps_left_(limit.items) {
    // nop
  }

  /// Adds a run, unless it must wait for the next plan.
  bool add(due_run x);

  /// Counts work that produced no run. Limiting such work keeps the read
  /// transaction short.
  void count_step() {
    steps_left_ -= steps_left_ > 0 ? 1 : 0;
  }

  bool is_full() const {
    return room_.is_full() || steps_left_ == 0;
  }

  std::vector<due_run> runs;

private:
  batch_room room_;

  size_t steps_left_;
};

/// Finds flows and caches them for its lifetime.
class flow_cache {
public:
  /// @pre *view* outlives this object.
  explicit flow_cache(const table_view& view) : view_(view) {
    // nop
  }

  const proto::Flow* operator()(const std::string& name);

  const table_view& view() const {
    return view_;
  }

private:
  const table_view& view_;

  std::map<std::string, std::optional<proto::DefinitionRow>> flows_;
};

/// Fills in the spec and owner of a trigger's run. *out* must already have its
/// key and due time.
/// @param event See `make_firing`.
result<> make_run(const proto::Trigger& x, flow_cache& flows,
                  const std::string& event, due_run& out);

/// Returns the row for a run in the history of its trigger.
proto::NodeFiring to_firing(const due_run& x, const std::string& node,
                            proto::TaskState state);

} // namespace coppice
