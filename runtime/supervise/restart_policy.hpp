// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <string>
#include <vector>

namespace coppice {

/// Whether a child is restarted when it ends.
enum class restart_kind {
  /// Always.
  permanent,
  /// Only after a failure.
  transient,
  /// Never; the supervisor forgets it.
  temporary,
  /// Never; others cannot do without it, so the supervisor gives up.
  essential,
};

/// Which siblings are restarted together with a child that ended.
enum class restart_strategy {
  /// None: children do not know each other.
  one_for_one,
  /// All of them: each child knows all others.
  one_for_all,
  /// Those started after it: children know those that were started before them.
  rest_for_one,
};

/// How a child ended that was not told to.
enum class child_end {
  /// It had finished its work.
  normal,
  failure,
};

/// What a supervisor knows about a child.
struct child_spec {
  /// Name, unique among its siblings.
  std::string name;
  restart_kind restart = restart_kind::permanent;
  /// Time that it has to stop before it is killed.
  std::chrono::milliseconds shutdown{5'000};
};

/// Restart strategy of a supervisor, and how many failures it tolerates.
struct supervision_limits {
  restart_strategy strategy = restart_strategy::one_for_one;
  /// Maximum restarts within *period*.
  size_t intensity = 1;
  std::chrono::milliseconds period{5'000};
};

/// What to do about the end of a child. The lists hold names of children; one
/// that is not running need not be stopped.
struct supervision_decision {
  /// Too many failures: stop all children in their order, and end.
  bool give_up = false;
  /// Children to stop first, one after another.
  std::vector<std::string> stop{};
  /// Children to start after that, one after another.
  std::vector<std::string> start{};

  friend bool operator==(const supervision_decision&,
                         const supervision_decision&) = default;
};

/// The rules of a supervisor: what happens to its children when one ends.
///
/// They are those of Erlang/OTP ("OTP Design Principles", chapter "Supervisor
/// Behaviour", and the manual of `supervisor`): children start in order and
/// stop in reverse order; each end that leads to a restart counts once, no
/// matter how many children it affects; after more than *intensity* of them
/// within *period* all children are stopped and the supervisor ends, which its
/// own supervisor then judges. A child that cannot be restarted counts as
/// another failure. A temporary child is never restarted, not even with its
/// siblings.
class restart_policy {
public:
  using time_point = std::chrono::steady_clock::time_point;

  explicit restart_policy(supervision_limits limits) : limits_(limits) {}

  /// Adds a child after the existing ones.
  /// @returns False if the name is taken.
  bool add(child_spec x);

  /// Forgets a child.
  void remove(const std::string& name);

  /// Decides what to do about the end of a child. One that is unknown, or was
  /// removed, requires nothing.
  supervision_decision ended(const std::string& name, child_end how,
                             time_point now);

  /// Returns all children in the order in which they must be stopped.
  std::vector<std::string> stop_order() const;

  /// Returns the number of restarts that counted when a child last ended.
  size_t recent() const {
    return restarts_.size();
  }

  const supervision_limits& limits() const {
    return limits_;
  }

private:
  using iterator = std::vector<child_spec>::iterator;

  iterator find(const std::string& name);

  /// Counts a restart.
  /// @returns False if that is one too many.
  bool bear(time_point now);

  supervision_limits limits_;
  std::vector<child_spec> children_;
  /// Times of the restarts within the last period, oldest first.
  std::deque<time_point> restarts_;
};

} // namespace coppice
