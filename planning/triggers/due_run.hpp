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

/// Pause before a refused run is tried again, in seconds.
inline constexpr int64_t retry_pause_s = 1;

/// Age from which a run counts as late, in seconds.
inline constexpr int64_t fresh_s = 60;

/// Maximum number of late runs that start for a trigger.
inline constexpr size_t max_late = 100;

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
  /// Its event is in the backlog of the trigger.
  bool is_backlogged = false;
  /// Seconds since it should have started.
  int64_t late_s = 0;

  /// That of its trigger.
  std::string owner{};
};

/// What became of a try to start a run.
struct run_fate {
  enum kind : uint8_t {
    /// It has started, here or elsewhere.
    started,
    /// It must be tried again a little later.
    refused,
    /// It can never start.
    hopeless,
  };
  kind what = started;
  std::string why{};
};

/// Reads the fate of one run from the answer to a submit. Only a fault of the
/// run itself is final, never one of its batch or of the cluster.
run_fate fate_in(const proto::Reply& reply, size_t place);

/// Copies the answer to a part of the runs to their *places* among all.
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

  /// Counts work that gave no run: a plan holds the tables only briefly.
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
class flow_reader {
public:
  /// @pre *view* outlives this object.
  explicit flow_reader(const table_view& view) : view_(view) {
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

/// Completes *out*, which has its key and time, as a run of a trigger.
/// @param event See `make_firing`.
result<> make_run(const proto::Trigger& x, flow_reader& flows,
                  const std::string& event, due_run& out);

/// Returns the row for a run in the history of its trigger.
proto::NodeFiring to_firing(const due_run& x, const std::string& node,
                            proto::TaskState state);

} // namespace coppice
