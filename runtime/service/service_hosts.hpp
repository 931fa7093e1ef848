// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/health/node_entry.hpp"
#include "runtime/task/resources.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// How long to wait for nodes that may have services.
struct service_host_limits {
  /// Time that a node may continue exclusive services without an answer.
  std::chrono::milliseconds lease{10'000};
  /// A node whose last request is at most this old may be given services.
  /// Longer than the longest delay of an answer.
  std::chrono::milliseconds fresh{6'000};
  /// A healthy node that has not asked for this long cannot be told anything:
  /// its services are given to others.
  std::chrono::milliseconds patience{20'000};
  /// Time after the start of a lead in which nodes can find the new leader.
  std::chrono::milliseconds grace{5'000};
};

/// Returns limits that match the lease of exclusive services.
/// @relates service_host_limits
service_host_limits host_limits(std::chrono::milliseconds lease);

/// Returns how long an answer to a node may be delayed. The node's lease counts
/// from its request, so it must ask again well before the lease ends.
/// @relates service_host_limits
std::chrono::milliseconds longest_wait(const service_host_limits& x);

/// The nodes that may have services, as the list of nodes and the nodes
/// themselves describe them. Pure: the caller passes in the time.
class service_hosts {
public:
  // -- member types -----------------------------------------------------------

  using time_point = std::chrono::steady_clock::time_point;

  /// Whether the start of a node that has a place is still alive.
  enum class standing : uint8_t {
    /// Alive, as far as is known.
    here,
    /// Ended, with everything that ran on it.
    gone,
    /// Perhaps still running, but the cluster continues without it. Exclusive
    /// services must wait until its lease has ended.
    lost,
  };

  // -- constructors, destructors, and assignment operators --------------------

  /// @param began When the lead began.
  service_hosts(const service_host_limits& limits, time_point began)
    : limits_(limits),
      began_(began) {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  /// Updates a row of the list of nodes; rows may arrive in any order.
  void learn(const node_entry& x);

  /// Records a request of a node.
  /// @returns whether it reports something new, or the node itself is new.
  bool heard(const proto::ServicesRequest& x, time_point now);

  /// Forgets nodes that are not in the list and have stopped asking.
  void sweep(time_point now);

  // -- properties -------------------------------------------------------------

  standing look(const std::string& node, uint64_t incarnation,
                time_point now) const;

  /// What may become of the processes that a start of a node has left.
  enum class prospect : uint8_t {
    /// It was stopped, or its next start has said what it has.
    settled,
    silent,
    crashed,
    regenerated,
  };

  /// @pre That start is not `here`.
  prospect prospect_of(const std::string& node, uint64_t incarnation) const;

  /// Returns the start of *node* that has asked last; 0 if none has.
  uint64_t latest_start(const std::string& node) const;

  /// Returns whether a user drains *node*.
  bool is_held(const std::string& node) const;

  /// Returns whether *node* starts no more instances.
  bool is_stopping(const std::string& node) const;

  /// Returns whether the lease of everything on *node* has ended.
  bool lease_is_over(const std::string& node, time_point now) const;

  bool is_drained(const std::string& node) const;

  /// Returns whether everything must leave the node.
  bool is_closing(const std::string& node) const;

  /// Returns whether other machines cannot reach the services on the node.
  bool is_for_own_machine(const std::string& node) const;

  /// Returns the node's last report on an instance in that epoch, or null.
  const proto::ServiceReport* report(const proto::ServicePlace& place,
                                     const std::string& service) const;

  /// Returns whether the node knows the services as of *version* and does not
  /// have that instance in that epoch.
  bool lacks(const proto::ServicePlace& place, const std::string& service,
             uint64_t version) const;

  /// Returns whether there are workers, and none has the class of *spec*.
  bool is_class_missing(const proto::ServiceSpec& spec) const;

  /// See `NodeCard`.
  bool has_user_code(const std::string& node) const;

  /// Returns how the instance at *place* has crashed its node, or null.
  const proto::CodeFault* crash_at(const proto::ServicePlace& place) const;

  /// Returns the latest calls that no instance may repeat.
  std::vector<proto::CodeFault> faults(time_point now) const;

  bool are_healthy(const std::set<std::string>& nodes) const;

  /// A node that may be given a service.
  struct candidate {
    std::string node;
    uint64_t incarnation = 0;
    /// See ServicesRequest.
    bool own_machine_only = false;
    resources room{};
  };

  /// Returns the available nodes that match the labels of *spec*, and have its
  /// code.
  std::vector<candidate> candidates(const proto::ServiceSpec& spec,
                                    time_point now) const;

  /// Returns *node* as a candidate, even if it is being drained: for what it
  /// had before, if nobody else may have it.
  std::optional<candidate> former(const std::string& node,
                                  const proto::ServiceSpec& spec,
                                  time_point now) const;

  /// Returns whether nodes have had time to find this leader.
  bool settled(time_point now) const {
    return now >= began_ + limits_.grace;
  }

  /// Returns whether *node* is healthy, but has yet to find this leader.
  bool is_expected(const std::string& node, time_point now) const;

  /// Returns why no node may have *spec*, as a human-readable clause.
  std::string why_none(const proto::ServiceSpec& spec, time_point now) const;

private:
  // -- member types -----------------------------------------------------------

  /// The last request of a node.
  struct asker {
    uint64_t incarnation = 0;
    time_point asked{};
    uint64_t known = 0;
    bool own_machine_only = false;
    resources room{};
    bool is_stopping = false;
    std::vector<proto::ServiceReport> reports;
    std::vector<proto::CodeFault> faults;
  };

  struct listed_node {
    node_entry row;
    std::vector<std::string> labels;
    proto::NodeCard card;
  };

  // -- properties -------------------------------------------------------------

  const asker* find(const std::string& node, uint64_t incarnation) const;

  /// Returns whether the node would learn of something that it is given.
  bool is_reachable(const listed_node& x, time_point now) const;

  bool may_have_more(const listed_node& x, time_point now) const;

  /// Returns a reachable node as a candidate, if it knows the keys of *spec*.
  std::optional<candidate> candidate_for(const listed_node& x,
                                         const proto::ServiceSpec& spec) const;

  // -- member variables -------------------------------------------------------

  service_host_limits limits_;

  time_point began_;

  std::map<std::string, listed_node> list_;

  std::map<std::string, asker> hosts_;
};

} // namespace coppice
