// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace coppice {

/// Where an instance ran last.
struct service_origin {
  /// How the last node affects the instance's next placement.
  enum class bond : uint8_t {
    /// The instance prefers that node, which has its files.
    returns,
    /// The instance prefers another node, unless that one has more instances of
    /// the service.
    avoids,
    /// The instance was ordered to move away from that node.
    leaves,
  };

  std::string node;
  bond next = bond::avoids;
  /// See ServicePlace.
  bool has_data = false;
};

/// The working copy of a service while `service_planner` computes its next
/// placements.
struct service_look {
  // -- constructors, destructors, and assignment operators --------------------

  service_look(const proto::ServiceRow& stored,
               std::chrono::steady_clock::time_point time);

  // -- properties -------------------------------------------------------------

  const std::string& name() const {
    return row.spec().name();
  }

  /// Returns whether the spec has this instance.
  bool is_wanted(uint32_t instance) const;

  bool must_run(uint32_t instance) const {
    return is_wanted(instance) && !row.stopped();
  }

  /// Returns whether `places` has an entry for *instance*.
  bool has(uint32_t instance) const;

  /// Returns whether the row has *place* with this status.
  bool was(const proto::ServicePlace& place, proto::ServiceStatus status) const;

  /// Returns the predecessor or successor of *place*, or null.
  const proto::ServicePlace* twin_of(const proto::ServicePlace& place) const;

  /// Returns the number of wanted instances that take no requests.
  size_t unavailable() const;

  /// Returns whether *place* runs a new revision that can still be rolled back,
  /// and has not yet proven to be healthy.
  bool is_on_trial(const proto::ServicePlace& place) const;

  /// Returns the revision for an instance that starts now. Only one at a time
  /// is on trial, and the others start with the last good one.
  uint64_t revision_to_give() const;

  /// Returns whether a deploy can fall back to a spec that has this instance.
  bool has_good_revision(uint32_t instance) const;

  /// Returns whether an instance that exists only in the new revision must
  /// wait, because another instance is on trial.
  bool awaits_trial(uint32_t instance) const {
    return revision_to_give() != row.revision() && !has_good_revision(instance);
  }

  /// Returns the only node on which an instance may start, because its data is
  /// there; empty if it may start anywhere.
  std::string data_node(uint32_t instance) const;

  /// Truncates a message to the size that may be stored in a place.
  static std::string shortened(const std::string& x);

  // -- member variables -------------------------------------------------------

  const proto::ServiceRow& row;
  std::chrono::steady_clock::time_point now;
  /// The places as they should be. A successor comes after its predecessor.
  std::vector<proto::ServicePlace> places;
  /// The last node of each instance that currently has no node.
  std::map<uint32_t, service_origin> from;
  std::vector<std::string> notes;
};

} // namespace coppice
