// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/cluster/worker/executor.hpp"
#include "tests/cluster/worker/world.hpp"

#include <array>
#include <cstdint>
#include <list>
#include <map>
#include <string>

namespace coppice::test::worker_simulation {

/// The simulation for one seed: tasks and faults at random times, then a phase
/// without faults in which all tasks must end.
class scenario {
public:
  explicit scenario(uint32_t seed) : world_(seed), machine_(world_) {}

  /// Returns how often each kind of event has happened.
  std::map<std::string, uint64_t> run() {
    incarnations_.emplace_back(machine_);
    for (auto i = 0; i < 40; ++i) {
      if (world_.chance.permille(500))
        machine_.leader.submit();
      wait(world_.duration(1s, 10s));
      inject_event();
    }
    world_.has_faults = false;
    drain(proto::NO_DRAIN, false);
    for (auto end = world_.now() + 10min; !is_settled(); wait(1s))
      require(world_.now() < end, 1, "attempts, ends or slots are left over");
    return world_.counts;
  }

private:
  executor& node() {
    return incarnations_.back();
  }

  /// Lets time pass, and then replaces a node that has ended.
  void wait(milliseconds time) {
    world_.run_for(time);
    if (!node().is_alive())
      incarnations_.emplace_back(machine_);
  }

  /// Returns whether all tasks have ended and nothing runs on the node.
  bool is_settled() {
    return machine_.leader.is_done() && node().is_empty()
           && machine_.processes.empty();
  }

  void inject_event() {
    static constexpr std::array reasons{
      proto::PREEMPTED,        proto::PREEMPTED,        proto::TASK_REGENERATED,
      proto::TASK_REGENERATED, proto::CANCEL_REQUESTED, proto::STALLED,
      proto::LEASE_EXPIRED};
    auto& chance = world_.chance;
    auto pick = chance.below(100);
    if (pick < 35)
      order(reasons.at(chance.below(reasons.size())));
    else if (pick < 47)
      drain(proto::MOVE_ATTEMPTS, chance.permille(250));
    else if (pick < 51)
      drain(proto::STOP_ATTEMPTS, chance.permille(250));
    else if (pick < 80)
      drain(proto::NO_DRAIN, false);
    else if (pick < 89)
      disconnect();
    else if (pick < 95)
      shut_down();
    else
      node().crash();
  }

  /// Makes the manager order the node to stop an attempt because of *why*.
  void order(proto::Reason why) {
    auto x = machine_.leader.order(why);
    // The next attempt may reach the node before the order that the previous
    // lease has expired.
    auto delay
      = why == proto::LEASE_EXPIRED ? world_.chance.between(0ms, 2s) : 0ms;
    world_.after(delay, [this, x] { node().on_orders(x); });
  }

  /// @param is_regeneration Whether commands that can be adopted may stay.
  void drain(proto::DrainOrder x, bool is_regeneration) {
    world_.record(proto::DrainOrder_Name(x)
                  + (is_regeneration ? " for a regeneration" : ""));
    machine_.leader.drain = x;
    machine_.leader.drain_commands = is_regeneration ? proto::NO_DRAIN : x;
  }

  void disconnect() {
    machine_.offline_until = world_.now() + world_.duration(1s, 30s);
    node().lose_connection();
    if (world_.chance.permille(400))
      machine_.leader.lose_patience();
  }

  void shut_down() {
    auto is_restart = world_.chance.permille(400);
    if (machine_.holds_exits && !is_restart) {
      machine_.processes.terminate_all();
      wait(world_.chance.between(0ms, 400ms));
    }
    node().shut_down(is_restart);
  }

  world world_;

  machine machine_;

  /// Ended incarnations are kept, because pending events still refer to them.
  std::list<executor> incarnations_;
};

} // namespace coppice::test::worker_simulation
