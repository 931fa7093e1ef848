// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/task/attempt_ref.hpp"
#include "tests/cluster/invariants.hpp"
#include "tests/cluster/simulated_network.hpp"
#include "tests/support/seeds.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <iostream>
#include <map>
#include <string>
#include <utility>

// The clock, the randomness and the ground truth of the worker simulation.

namespace coppice::test::worker_simulation {

using namespace std::chrono_literals;

using attempt_end = proto::FinishCommand::Item;

/// What has really happened to an attempt, whatever the worker believes.
struct attempt_history {
  /// The newest checkpoint that the command has saved, and the newest that the
  /// manager has made durable. All checkpoints are numbered in one sequence.
  uint64_t named = 0;
  uint64_t durable = 0;
  /// The command's newest checkpoint was saved before its adoption.
  bool has_old_checkpoint = false;
  /// The process exited with 0 before any stop order reached it.
  bool has_succeeded = false;
  /// Handling of the exit was deferred, so an eviction may turn it into a stop.
  bool was_exit_held = false;
  /// The attempt has stalled, or the deadline of a drain or shutdown has
  /// passed.
  bool has_missed_deadline = false;
  /// The node has given up waiting for the process to exit.
  bool is_abandoned = false;
  /// The process failed without having been stopped.
  bool has_failed = false;
  /// The node ended, or ordered a stop, before it knew how the process ended.
  bool was_interrupted = false;
};

/// The history of each attempt. An attempt that takes over a command shares the
/// history of the attempt that started the command.
class attempt_histories {
public:
  attempt_history& operator[](const attempt_key& key) {
    return all_[first_of(key)];
  }

  /// Returns the attempt that has started the command.
  attempt_key first_of(const attempt_key& key) const {
    auto i = first_attempts_.find(key);
    return i == first_attempts_.end() ? key : i->second;
  }

  /// Returns the last attempt that has taken over the command of *first*.
  attempt_key last_of(const attempt_key& first) const {
    auto out = first;
    for (auto& [key, x] : first_attempts_)
      if (x == first)
        out = key;
    return out;
  }

  /// Records that attempt *to* continues the command of attempt *from*.
  void take_over(const attempt_key& from, const attempt_key& to) {
    (*this)[from].has_missed_deadline |= all_[to].has_missed_deadline;
    first_attempts_[to] = first_of(from);
  }

private:
  std::map<attempt_key, attempt_history> all_;

  /// For each adopting attempt, the attempt that started its command.
  std::map<attempt_key, attempt_key> first_attempts_;
};

/// A discrete-event simulation with a virtual clock and seeded randomness.
class world {
public:
  using event = std::function<void()>;

  explicit world(uint32_t seed) : chance(seed) {}

  time_point now() const {
    return now_;
  }

  void at(time_point when, event f) {
    events_.emplace(std::max(when, now_), std::move(f));
  }

  void after(std::chrono::nanoseconds delay, event f) {
    at(now_ + delay, std::move(f));
  }

  void run_for(milliseconds time) {
    auto end = now_ + time;
    while (!events_.empty() && events_.begin()->first <= end) {
      auto next = events_.extract(events_.begin());
      now_ = next.key();
      next.mapped()();
    }
    now_ = end;
  }

  /// Returns whether a fault with this probability happens.
  bool fault(uint32_t permille) {
    return has_faults && chance.permille(permille);
  }

  /// Returns a random duration of up to *usual*, or after a fault up to *slow*.
  milliseconds duration(milliseconds usual, milliseconds slow) {
    return chance.between(0ms, fault(150) ? slow : usual);
  }

  /// Returns a new, unique checkpoint number.
  uint64_t next_checkpoint() {
    return ++checkpoints_;
  }

  /// Counts an event, and prints it when a seed is replayed.
  void record(const std::string& what, const attempt_key& key = {}) {
    ++counts[what];
    if (is_replay_)
      std::cout << (now_ - time_point{1h}) / 1ms << " ms: " << what
                << (key.attempt > 0 ? " " + to_string(key) : "") << '\n';
  }

  /// The random number generator.
  dice chance;

  /// Whether random faults are injected.
  bool has_faults = true;

  attempt_histories history;

  /// The record in each attempt folder, by the attempt that created the folder.
  std::map<attempt_key, proto::FolderRecord> records;

  /// How often each kind of event has happened.
  std::map<std::string, uint64_t> counts;

private:
  /// Pending events. Those with the same time run in insertion order.
  std::multimap<time_point, event> events_;

  time_point now_{1h};

  uint64_t checkpoints_ = 0;

  bool is_replay_ = replays();
};

/// Delivers events in order, each after a random delay.
class channel {
public:
  explicit channel(world& owner) : world_(owner) {}

  void send(world::event f) {
    last_ = std::max(last_, world_.now() + world_.duration(3ms, 150ms));
    world_.at(last_, std::move(f));
  }

private:
  world& world_;

  /// When the last message arrives. No later one may overtake it.
  time_point last_;
};

/// Throws a violation of the numbered *rule* unless *holds* is true. The rules
/// are listed in worker_simulation_test.cpp.
inline void require(bool holds, int rule, const char* what,
                    const attempt_key& key = {}) {
  if (!holds)
    throw violation{"rule " + std::to_string(rule) + ": " + what
                    + (key.attempt > 0 ? ": " + to_string(key) : "")};
}

} // namespace coppice::test::worker_simulation
