// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/atoms.hpp"
#include "actors/messages.hpp"
#include "runtime/health/list_version.hpp"
#include "runtime/health/node_entry.hpp"
#include "runtime/os/unique_fd.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace coppice::bench {

/// Accepts connections for all nodes of a crowd, and closes them.
class doorman {
public:
  doorman();

  ~doorman();

  doorman(const doorman&) = delete;

  doorman& operator=(const doorman&) = delete;

  std::string address() const;

private:
  unique_fd socket_;
  uint16_t port_ = 0;
  std::thread thread_;
};

/// An action for a node of a crowd.
enum class order : uint8_t { enter, leave, die, ask_for_all };

using member_actor
  = state_monitor_actor::extend<caf::reacts_to<order>,
                                caf::reacts_to<atom::tick, uint64_t>>;

/// Many nodes that only implement their side of the INFORMATION_CENTRE's
/// protocol. Each is an actor that registers, sends keep-alives, asks for
/// changes every 10 s and is told about them, like a STATE_MONITOR. They share
/// one connection to the manager, and one known version instead of a copy of
/// the list for each.
class crowd {
public:
  // -- member types -----------------------------------------------------------

  using clock_type = std::chrono::steady_clock;

  /// Counts of events so far.
  struct counters {
    /// Since `connect`.
    std::atomic<size_t> registered = 0;
    /// Answered keep-alives.
    std::atomic<uint64_t> alive = 0;
    /// Times that a node had to register again.
    std::atomic<uint64_t> again = 0;
    /// Requests without an answer, or with an error.
    std::atomic<uint64_t> failed = 0;
    /// Messages with changes, and their size without CAF's overhead.
    std::atomic<uint64_t> parts = 0;
    std::atomic<uint64_t> part_bytes = 0;
    /// Whole lists that arrived on request.
    std::atomic<size_t> lists = 0;
    /// Rows that reached a node of another fleet.
    std::atomic<size_t> foreign_rows = 0;
  };

  // -- constructors, destructors, and assignment operators --------------------

  /// @param fleets The nodes are dealt to this many; 0 for none.
  explicit crowd(size_t fleets);

  ~crowd();

  crowd(const crowd&) = delete;

  crowd& operator=(const crowd&) = delete;

  // -- modifiers --------------------------------------------------------------

  /// Connects to a manager with which no node has registered yet.
  /// @throws std::runtime_error if that fails.
  void connect(const std::string& host, uint16_t port);

  /// Registers all nodes, up to *window* at the same time.
  /// @throws std::runtime_error if they make no progress.
  void enter(size_t window);

  /// Adds a node, which does nothing yet.
  /// @param address Address that it reports; empty: that of the doorman.
  /// @returns Its number.
  size_t add(const std::string& address = {});

  void tell(size_t number, order what);

  /// Starts counting the nodes that are told that a node is in that state.
  void await(size_t number, node_state state);

  /// Waits until the living nodes of its fleet have been told what `await`
  /// named.
  /// @returns Milliseconds since `await` for each of them, in order.
  std::vector<double> wait_told();

  // -- properties -------------------------------------------------------------

  size_t size() const {
    return members_.size();
  }

  const counters& done() const {
    return done_;
  }

  // -- for its members --------------------------------------------------------

  void on_part(size_t fleet, const proto::NodeChangesPart& x);

  list_version version(size_t fleet);

  directory_actor manager();

  caf::actor_system& system() {
    return sys_;
  }

  static std::string name_of(size_t number);

  doorman door;

  counters done_;

private:
  void await_registered(size_t n) const;

  caf::actor_system_config config_;
  caf::actor_system sys_;
  std::vector<member_actor> members_;

  std::mutex mutex_;
  directory_actor manager_;
  size_t fleets_;
  std::vector<list_version> versions_;
  std::string awaited_;
  size_t awaited_fleet_ = 0;
  /// By fleet: nodes that have neither died nor left.
  std::vector<size_t> living_;
  node_state awaited_state_ = node_state::healthy;
  clock_type::time_point awaited_since_;
  std::vector<double> told_ms_;
};

} // namespace coppice::bench

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::bench::order)
