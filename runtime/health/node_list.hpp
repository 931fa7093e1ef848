// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/node_list.pb.h"
#include "runtime/health/keep_alive_book.hpp"
#include "runtime/health/node_rules.hpp"
#include "runtime/health/node_table.hpp"

#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

namespace coppice {

/// The list of nodes in INFORMATION_CENTRE: durable rows, and who is silent.
///
/// Pure; owned by the leader of the cluster group. A change is made durable
/// first, by the log and `node_rules`, then put in here, and only then
/// announced. So a deposed leader cannot declare anybody down. Keep-alives are
/// only in memory: a new leader builds a new list from the rows, and all
/// silence counts from then on.
///
/// Each fleet has a list of its own, with the managers in it, and its own
/// brake. The nodes outside of fleets, whose fleet is "", have the whole list.
class node_list {
public:
  // -- member types -----------------------------------------------------------

  using time_point = keep_alive_book::time_point;

  // -- constructors, destructors, and assignment operators --------------------

  /// Starts observing the healthy nodes of *table* at *now*.
  node_list(node_table table, const health_limits& limits,
            const brake_limits& brake, time_point now);

  // -- modifiers --------------------------------------------------------------

  /// Adds a row that was made durable.
  /// @returns False if it was known already. Otherwise there is news.
  bool put(const node_entry& row, time_point now);

  /// Records a keep-alive.
  /// @returns What to answer: `known`; `fresh` if the node must register, even
  ///          if it has before; `over` if it must end.
  admission heard(const worker_key& start, time_point now);

  /// Records that the connection to *start* was lost. The node is suspected,
  /// and should be dialled again at once.
  /// @returns False if that start is not healthy, so there is nothing to do.
  bool link_lost(const worker_key& start);

  /// Judges a refused connection to *start*.
  /// @returns Whether it proves that the process is gone: the connection was
  ///          lost before, or the node is down for its silence, and it has not
  ///          been heard since. Then it must be declared down with `refused`.
  bool refused(const worker_key& start, time_point now) const;

  /// Looks for nodes that have been silent for too long. A tick that comes late
  /// judges nobody: messages that are already waiting must be handled first.
  /// @returns The nodes that must be declared down. Each is returned again
  ///          after a further limit, until its row is put or it is heard.
  std::vector<worker_key> tick(time_point now);

  /// Returns what each fleet has not been told yet, if that is anything.
  std::map<std::string, node_changes> take_news();

  // -- properties -------------------------------------------------------------

  /// Returns the list as *node* sees it; by default, all of it.
  const node_table& table(const std::string& node = {}) const {
    return section_of(node).table;
  }

  /// Returns the book of *node*; by default, of those outside of fleets.
  const keep_alive_book& book(const std::string& node = {}) const {
    return section_of(node).book;
  }

  const std::string& fleet_of(const std::string& node) const {
    return section_of(node).fleet;
  }

  /// Returns the nodes of fleets that have been down or stopped since *time*,
  /// and are not being regenerated.
  std::vector<std::string> gone_since(time_point time) const;

  /// Explains to users what is unclear about *node*, one sentence each.
  std::vector<std::string> explain(const std::string& node,
                                   time_point now) const;

private:
  struct section {
    section(std::string name, node_table rows, const health_limits& limits,
            const brake_limits& brake, time_point now);

    std::string fleet;
    node_table table;
    keep_alive_book book;
    /// Version up to which its nodes were told.
    list_version told;
    size_t members = 0;
  };

  /// Returns the section of a fleet, which it creates if need be.
  section& open(const std::string& fleet, time_point now);

  section& section_of(const std::string& node) const;

  /// Records the fleet and the state of a node.
  void enter(const node_entry& row, const proto::NodeCard& card,
             time_point now);

  health_limits limits_;
  brake_limits brake_;
  /// By fleet.
  std::map<std::string, section> sections_;
  section* whole_;
  /// The nodes of fleets.
  std::unordered_map<std::string, section*> members_;
  /// See `gone_since`.
  std::map<std::string, time_point> gone_;
  std::set<std::string> managers_;
};

} // namespace coppice
