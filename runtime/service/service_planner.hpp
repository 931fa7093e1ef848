// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"
#include "runtime/error.hpp"
#include "runtime/service/reach_book.hpp"
#include "runtime/service/service_hosts.hpp"
#include "runtime/service/service_look.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace coppice {

/// The next step for a service.
struct service_step {
  enum class kind_type : uint8_t {
    /// Store these places in the row.
    place,
    /// Drop the journal; `erase` follows.
    drop,
    /// Erase the row.
    erase,
    /// End the deploy: all instances have proven its revision.
    finish,
    /// End the deploy, and return to the last good revision.
    give_up,
  };

  kind_type kind = kind_type::place;
  std::string service;
  /// Version of the row that the step is based on.
  uint64_t based_on = 0;
  std::vector<proto::ServicePlace> places{};
  /// With `drop`: location of the journal.
  uint32_t number = 0;
  uint32_t shard = 0;
  /// With `give_up`: the reason.
  std::string why{};
  /// What happened, in sentences for users, if it is of interest.
  std::vector<std::string> notes{};
};

/// Returns the command for any step but `drop`.
/// @relates service_step
proto::ServiceCommand command_for(const service_step& x);

/// Returns the places of a service, with those that leave marked to be killed.
/// @param instance Absent: all.
/// @returns `conflict` if none leaves.
result<std::vector<proto::ServicePlace>>
kill_leaving(const proto::ServiceRow& row, std::optional<uint32_t> instance);

/// How soon a failed service is tried again.
struct service_retry_limits {
  std::chrono::milliseconds backoff_min{1'000};
  std::chrono::milliseconds backoff_max{60'000};
  /// Time that an instance must be ready for its start to count as successful.
  std::chrono::milliseconds settled{60'000};
  /// Time that an instance serves beside its ready successor, so that all
  /// gateways know the successor.
  std::chrono::milliseconds handover{1'000};
  /// Time for a node's next start to adopt a daemon, or an instance that has
  /// nowhere else to go, ...
  std::chrono::milliseconds adoption{35'000};
  /// ... and any other instance, whose requests wait meanwhile.
  std::chrono::milliseconds quick_adoption{2'000};

  /// Time for a node's next start to name the request that has crashed a native
  /// service. Without that, the request would crash the next node too.
  std::chrono::milliseconds crash_report{5'000};
};

/// Decides where services run.
///
/// Everything durable is in the rows. The planner remembers only how often
/// something failed and how long it has been ready, so a new leader may begin
/// with a fresh one. It moves
/// nothing that works. Pure: the caller passes in the time, and carries out one
/// step at a time.
class service_planner {
public:
  // -- member types -----------------------------------------------------------

  using time_point = service_hosts::time_point;

  using row_list = std::vector<proto::ServiceRow>;

  // -- constructors, destructors, and assignment operators --------------------

  service_planner(const service_host_limits& limits,
                  const service_retry_limits& retry, time_point began)
    : hosts(limits, began),
      retry_(retry) {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  /// Returns the next step, or `nullopt` if there is nothing to do.
  /// @param rows All services.
  /// @param dropped Services whose journal was dropped.
  /// @param busy Services to leave alone for the moment.
  std::optional<service_step>
  next(const row_list& rows, const std::set<std::string>& dropped,
       const std::set<std::string>& busy, time_point now);

  /// Returns the places of a service, marked so that they move to other nodes.
  /// @param instance Absent: all.
  /// @param afresh Whether instances leave their data behind.
  /// @returns `conflict` if no other node may have it, or its data keeps it.
  result<std::vector<proto::ServicePlace>>
  move(const proto::ServiceRow& row, time_point now,
       std::optional<uint32_t> instance = {}, bool afresh = false) const;

  // -- member variables -------------------------------------------------------

  /// What is known about the nodes.
  service_hosts hosts;

  reach_book reach;

  /// The names of the managers.
  std::set<std::string> managers;

private:
  // -- member types -----------------------------------------------------------

  /// Identifies a place by service and instance.
  using place_name = std::pair<uint32_t, uint32_t>;

  using look = service_look;

  /// Failures of an instance.
  struct record {
    uint32_t failures = 0;
    /// The revision that failed; another one need not wait.
    uint64_t revision = 0;
    /// Node where it failed; it does not return there before *due*.
    std::string where{};
    time_point due{};
  };

  /// Where a native service has been able to start.
  struct native_record {
    /// The node on which it was last ready.
    std::string last_ready{};

    /// Its failed starts since then, by node.
    std::map<std::string, uint32_t> failed_starts{};

    /// The `CodeFault.call` with which its last failure has crashed a node.
    std::optional<uint64_t> crashed_in{};
  };

  /// What was seen of one place.
  struct life {
    std::optional<time_point> first_ready{};
    /// Set while it is ready.
    std::optional<time_point> ready_since{};
    /// Set while it is ready and visitors can reach it.
    std::optional<time_point> tried_since{};
    /// How long it has been unhealthy during deploys, and when it last was.
    time_point::duration unwell{0};
    std::optional<time_point> unwell_at{};
    /// Whether its failure is in its record.
    bool failed = false;
    /// Set while the start of its node is not there.
    std::optional<time_point> away_since{};
  };

  // -- steps and reports: service_planner.cpp ---------------------------------

  std::optional<service_step> next_of(const proto::ServiceRow& row,
                                      bool is_dropped, time_point now);

  /// Merges the report of its node into a place.
  void merge_report(look& x, proto::ServicePlace& place);

  /// Adds what gateways say about a place that is ready.
  void merge_reach(const look& x, proto::ServicePlace& place) const;

  void remember(const look& x, const proto::ServicePlace& place);

  bool has_been_ready(const look& x, const proto::ServicePlace& place,
                      std::chrono::milliseconds span) const;

  /// Returns the record of an instance that must not start yet with this
  /// revision, or null.
  const record* pause_of(const look& x, uint32_t instance,
                         uint64_t revision) const;

  /// Returns whether nothing runs at a place any more.
  bool has_ended(const look& x, const proto::ServicePlace& place) const;

  void clear_ended(look& x);

  service_origin::bond bond_after(const look& x,
                                  const proto::ServicePlace& ended) const;

  // -- adoption: service_adoption.cpp -----------------------------------------

  /// Gives a place to the start of its node that has adopted it.
  void follow_adoption(const look& x, proto::ServicePlace& place);

  /// Returns whether the next start of its node may still adopt an instance.
  bool awaits_adoption(const look& x, const proto::ServicePlace& place) const;

  // -- native services (service_natives.cpp) ----------------------------------

  /// Fails a place that has crashed its node, and updates the `native_record`.
  void follow_native(const look& x, proto::ServicePlace& place);

  const native_record& native_of(const look& x) const;

  /// Returns whether the next start of the service may crash its node at once.
  bool crashes_at_start(const look& x) const;

  /// Returns whether a service that could not start should try another node
  /// without a backoff. That node may run another version of the program.
  bool has_untried_node(const look& x) const;

  /// Ranks a node by the failures of the service; less is better.
  std::tuple<uint32_t, bool, bool> risk_on(const look& x,
                                           const std::string& node) const;

  // -- deploys: service_trials.cpp --------------------------------------------

  /// Marks the places that have proven the revision of a deploy. None does
  /// while one is unhealthy, and that one must prove it again.
  void prove(look& x);

  /// Returns why the revision on trial has failed; empty if it has not.
  std::string deploy_failure(const look& x) const;

  // -- what leaves and comes: service_replacing.cpp ---------------------------

  /// Tells one of the two places of an instance to leave once it may.
  void settle_overlaps(look& x);

  /// Tells instances to leave that must be replaced or are not wanted, or gives
  /// them a successor.
  void replace(look& x);

  /// Adds a successor for *old*, if it may start somewhere now. If there is no
  /// room for both, *old* leaves first.
  void add_successor(look& x, proto::ServicePlace& old);

  /// Returns whether a node has room for *spec* beside its other instances.
  /// @param without An instance of *x* that does not count.
  bool has_room(const look& x, const service_hosts::candidate& on,
                const proto::ServiceSpec& spec,
                std::optional<uint32_t> without) const;

  /// Returns the nodes that may have an instance with *spec*.
  std::vector<service_hosts::candidate>
  candidates(const look& x, uint32_t instance,
             const proto::ServiceSpec& spec) const;

  /// Adds a warning to *place* if only its data keeps it on a drained node.
  void warn_of_drain(const look& x, proto::ServicePlace& place) const;

  /// Returns why an instance with the current spec has no node.
  std::string why_waiting(const look& x, uint32_t instance) const;

  /// Returns whether it is the turn of *place* to be replaced.
  bool is_due(look& x, proto::ServicePlace& place) const;

  /// Assigns nodes to instances that have no place.
  void give(look& x);

  void give(look& x, proto::ServicePlace& place);

  /// Returns the next place of an instance, if any node may have it.
  std::optional<proto::ServicePlace> choose(const look& x, uint32_t instance,
                                            const service_origin& from) const;

  /// Returns the best node for an instance with this revision.
  std::optional<service_hosts::candidate>
  choose(const look& x, uint32_t instance, const service_origin& from,
         uint64_t revision) const;

  // -- member variables -------------------------------------------------------

  service_retry_limits retry_;

  std::map<place_name, record> records_;

  /// By number of the service.
  std::map<uint32_t, native_record> natives_;

  /// By epoch.
  std::map<uint64_t, life> lives_;

  /// Number of places on each node.
  std::map<std::string, size_t> load_;

  /// What instances have booked, by node and number of their service.
  std::map<std::string, std::map<uint32_t, resources>> booked_;
};

} // namespace coppice
