// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/resources.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace coppice {

/// Why tasks of a class are not running.
struct why_waiting {
  enum class cause {
    /// The class was never defined here.
    unknown_class,
    /// No worker offers anything.
    no_worker,
    /// There are workers, but none runs this kind.
    no_such_kind,
    /// Workers run the kind, but none has the labels.
    no_such_labels,
    /// Workers match, but none is large enough.
    too_heavy,
    /// Fewer workers are suitable than a gang has ranks.
    too_few_nodes,
    /// Fewer workers have room than a gang has ranks.
    too_few_free,
    /// Workers match, but none has a free slot.
    all_busy,
    /// Workers are large enough, but none has enough free resources at once.
    not_together,
    /// A slot is free: the task is about to run, or others come first.
    free_slots,
  };

  cause why = cause::unknown_class;
  std::string kind;
  /// Number of workers that offer anything.
  size_t workers = 0;
  /// Number of workers that could run the class.
  size_t matching_workers = 0;
  /// Free slots of the matching workers.
  uint64_t free_slots = 0;
  /// What a task of the class takes.
  resources size = 1;

  /// For a gang: the nodes that it needs, and how many are suitable, or with
  /// `too_few_free` have room.
  uint32_t nodes = 1;
  size_t available_nodes = 0;

  /// With `too_few_nodes`: more are suitable, but cannot reach the others.
  bool has_two_networks = false;
  /// With `too_heavy` or `not_together`: the resource of which no matching
  /// worker has enough in total or free, respectively. Absent if only the
  /// combination of resources is unavailable.
  std::optional<resource> lacking;
  /// The largest amount of *lacking* on any worker, and that worker's node.
  uint64_t most = 0;
  /// The worker that has the largest amount of the `lacking` resource.
  std::string largest_on;
  /// A worker has enough free resources, but they are reserved for a task that
  /// has waited longer.
  bool is_behind = false;
  /// The node on which the task has a reservation; see `start_forecast`.
  std::string reserved_on;
  /// With `no_such_labels`: first rule that no worker meets, or all rules
  /// together if each is met by some worker.
  std::string rule;

  /// Returns whether none of the connected workers could ever run the class.
  bool is_stuck() const noexcept {
    return why >= cause::no_worker && why <= cause::too_few_nodes;
  }
};

/// Renders *x* as a sentence for users, without a full stop.
/// @relates why_waiting
std::string to_string(const why_waiting& x);

} // namespace coppice
