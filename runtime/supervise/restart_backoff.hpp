// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace coppice {

/// Exit codes by which a node tells its keeper what to do.
namespace node_exit {

/// The node was told to stop.
inline constexpr int stop = 0;
/// The node can never run like this, e.g. because the port is in use, so
/// restarting it is pointless.
inline constexpr int usage = 2;
/// The root supervisor gave up. The keeper treats this like any other crash.
inline constexpr int gave_up = 70;
/// The node is being regenerated and must be restarted at once.
inline constexpr int regenerate = 75;

} // namespace node_exit

/// How a process ended.
struct process_exit {
  /// Exit code, or signal number if *by_signal*.
  int status = 0;
  bool by_signal = false;

  friend bool operator==(const process_exit&, const process_exit&) = default;
};

/// Renders *x* for users: "exit code 70", "signal 9 (Killed)".
/// @relates process_exit
std::string to_string(const process_exit& x);

/// Limits on how often and how fast a process is restarted.
struct restart_limits {
  using duration = std::chrono::milliseconds;

  /// Uptime after which a start counts as successful.
  duration min_uptime;
  /// Pause after the first crash; each further one doubles it.
  duration backoff_min;
  duration backoff_max;
  /// Maximum crashes within *period*; after one more there is no restart.
  uint32_t max_restarts;
  duration period;
};

/// What to do about a process that has ended.
struct restart_decision {
  enum class action_type : uint8_t { start, stop };

  action_type action;
  /// With `start`: pause before it.
  std::chrono::milliseconds delay{0};
  /// With `stop`: exit code of the keeper itself.
  int exit_code = 0;
  /// Human-readable reason, as a clause.
  std::string reason;
  /// It has crashed right after several starts in a row, so its commands must
  /// not outlive it.
  bool suspects_commands = false;
};

/// Decides whether and when a keeper restarts its node.
///
/// Pure: the caller passes in the time, which never goes backwards.
class restart_backoff {
public:
  // -- member types -----------------------------------------------------------

  using clock = std::chrono::steady_clock;

  // -- constructors, destructors, and assignment operators --------------------

  /// @pre `0 < xs.backoff_min <= xs.backoff_max`
  explicit restart_backoff(restart_limits xs) : limits_(xs) {}

  // -- modifiers --------------------------------------------------------------

  /// Records that the process serves. From then on `node_exit::usage` is a
  /// crash: the configuration works, so something else is in the way.
  void served() {
    has_served_ = true;
  }

  /// While the disk is full, crashes do not count: the node must come back
  /// when there is space again, however long that takes.
  void set_disk_full(bool x) {
    is_disk_full_ = x;
  }

  /// Records the end of a process and decides what follows.
  ///
  /// A planned regeneration (75) is not a crash and restarts at once, but at
  /// most once per `min_uptime`, or per `backoff_max` if that is shorter: a
  /// node that wants to regenerate right after each start does not loop.
  /// @param x How the process ended.
  /// @param uptime How long it ran.
  /// @param now When it ended.
  restart_decision decide(process_exit x, restart_limits::duration uptime,
                          clock::time_point now);

  /// Decides what follows a crash in users' code. It counts against its
  /// culprit, whose tries are limited, and not against the node or its
  /// commands.
  restart_decision excuse(std::string reason) const;

private:
  // -- member functions -------------------------------------------------------

  restart_decision crash(const std::string& what,
                         restart_limits::duration uptime,
                         clock::time_point now);

  restart_limits::duration next_delay(restart_limits::duration uptime);

  // -- member variables -------------------------------------------------------

  restart_limits limits_;

  /// Times of the crashes within the last period, oldest first.
  std::deque<clock::time_point> crashes_;

  /// Pause after the last crash; 0 before the first one.
  restart_limits::duration last_delay_{0};

  /// Earliest start after the next regeneration.
  clock::time_point next_regeneration_{};

  /// Number of crashes in a row that came before `min_uptime`.
  uint32_t quick_crashes_ = 0;

  bool has_served_ = false;

  bool is_disk_full_ = false;
};

/// Returns whether the reason of a `restart_decision` is a signal that a
/// damaged file could have caused.
bool is_fault(std::string_view reason);

} // namespace coppice
