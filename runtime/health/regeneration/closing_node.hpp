// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/health/node_entry.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace coppice {

/// What a node knows about itself while it is being regenerated.
struct closing_node {
  /// Records what the list of nodes says about the regeneration.
  /// @returns Whether that changed.
  bool follow(const std::optional<node_regeneration>& x);

  /// Returns whether this start of the node is about to end.
  bool is_closing() const {
    return order && order->incarnation == incarnation
           && order->phase < proto::RESTORE;
  }

  /// Returns whether services are about to stop here that will run nowhere
  /// until this node is back.
  bool takes_services_along() const;

  /// Returns what keeps this node in its phase; empty if nothing does.
  std::string waits_for() const;

  /// Incarnation of this start.
  uint64_t incarnation = 0;

  /// Regeneration of this node according to the list.
  std::optional<node_regeneration> order{};

  /// Groups that this manager leads and others could lead; unset if unknown.
  std::optional<uint32_t> leads{};

  /// Number of slots with a task that would not outlive the process.
  uint32_t taken_slots = 0;

  /// What the cluster decided in this phase about the services on this node;
  /// unset if nothing yet.
  std::optional<proto::VitalsReply::Services> services{};

  /// Its commands have used up the limit of processes, so a new start would
  /// fail and take them along.
  bool lacks_processes = false;

  /// Why a new start could not listen; empty if it could.
  std::string why_no_address;

  /// No new start would succeed on its disk.
  bool has_failing_disk = false;

  bool is_gateway = false;

  /// Whether the gateway is closed to new clients.
  bool is_closed = false;

  /// Whether the gateway has clients that must finish first.
  bool has_clients = false;
  /// Whether new clients would wait long for those, if it closed now.
  bool has_slow_requests = false;
};

} // namespace coppice
