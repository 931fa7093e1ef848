// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/cluster/lots.hpp"
#include "tests/cluster/recovery.hpp"
#include "tests/cluster/world.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace coppice::test {

/// Outcome of a run of chaos.
struct chaos_result {
  std::string violation; ///< Empty if there was none.
  size_t acknowledged = 0;
  size_t installs = 0; ///< Members that got a leader's tables.
  size_t membership_changes = 0;
  milliseconds healing{0}; ///< Time until all members had the same.
};

/// Everything that can happen to a group, at random.
class chaos {
public:
  /// @param newcomers If not 0, members come and go.
  /// @param restless Whether several do so at a time, before a leader dies.
  chaos(uint32_t seed, uint64_t founders, uint64_t newcomers = 0,
        bool restless = false)
    : chance_(seed ^ 0x5EED),
      world_(seed, founders, draw_options(chance_), newcomers),
      reshapes_(newcomers > 0),
      restless_(restless) {
    // nop
  }

  /// From here on tables get damaged, and one member loses its log.
  void rot() {
    rots_ = true;
  }

  /// Causes trouble for *time*, then heals everything and checks that the group
  /// recovers.
  chaos_result run(milliseconds time) {
    chaos_result result;
    try {
      auto end = world_.now + time;
      new_weather();
      while (world_.now < end) {
        world_.run_for(chance_.between(milliseconds{0}, milliseconds{40}));
        happen();
      }
      result.healing = recover();
      world_.checks.check_converged(world_.in_group());
    } catch (const violation& x) {
      result.violation = x.what;
    }
    result.acknowledged = world_.checks.acknowledged();
    result.membership_changes = world_.membership_changes;
    for (auto& x : world_.members())
      result.installs += x.installs;
    return result;
  }

private:
  void new_weather() {
    world_.network.set(draw_weather(chance_));
    world_.trouble = draw_mishaps(chance_);
  }

  void happen() {
    if (restless_ && chance_.permille(50))
      reshape_and_die();
    auto& x = world_.anybody();
    if (rots_ && x.alive() && chance_.permille(15))
      damage(x);
    auto lot = chance_.below(1000);
    if (lot < 10)
      new_weather();
    else if (lot < 20)
      cut(world_.network, draw_split(chance_, world_.members().size()));
    else if (lot < 25)
      cut(world_.network, ways_of(x.id(), world_.members().size()));
    else if (lot < 45)
      world_.network.heal();
    else if (!x.alive())
      return;
    else if (lot < 55)
      world_.crash(x.aut->leader() == 0 ? x : leader_of(x),
                   chance_.between(milliseconds{0}, milliseconds{1500}));
    else if (lot < 60)
      (void)x.aut->transfer(0, world_.now);
    else if (lot < 80 && x.aut->leader() != 0)
      x.aut->lost_link(x.aut->leader(), world_.now);
    else if (lot < 160)
      world_.flush(x);
    else if (lot < 200 && reshapes_)
      reshape_somewhere();
    else if (lot < 300)
      read_somewhere();
    else
      propose_somewhere();
  }

  void damage(simulated_member& x) {
    auto is_lost = [](auto& y) { return y.has_lost_log; };
    if (chance_.permille(500)
        && std::ranges::none_of(world_.members(), is_lost))
      world_.lose_log(x);
    else
      world_.damage_tables(x);
  }

  simulated_member& leader_of(const simulated_member& x) {
    auto& y = world_.members()[x.aut->leader() - 1];
    return y.alive() ? y : world_.anybody();
  }

  /// Proposes to the leader, and to members that still believe they lead.
  void propose_somewhere() {
    for (auto& x : world_.members())
      if (x.alive() && x.aut->current_role() == role::leader)
        for (auto n = 1 + chance_.below(6); n > 0; --n)
          world_.propose(x);
  }

  void read_somewhere() {
    for (auto& x : world_.members())
      if (x.alive())
        world_.read(x);
  }

  /// Adds or removes a member, or changes whether one votes.
  void reshape_somewhere() {
    for (auto& x : world_.members())
      if (x.alive() && x.aut->current_role() == role::leader)
        reshape(chance_, world_, x, world_.anybody().id());
  }

  /// The next change may arrive with the news that the previous one is
  /// committed, and then be dropped.
  void reshape_and_die() {
    for (auto n = 1 + chance_.below(4); n > 0; --n) {
      reshape_somewhere();
      world_.run_for(chance_.between(milliseconds{0}, milliseconds{15}));
    }
    for (auto& x : world_.members())
      if (x.alive() && x.aut->current_role() == role::leader)
        world_.crash(x, chance_.between(milliseconds{0}, milliseconds{1500}));
  }

  /// Waits until a leader accepts an op and all members have the same.
  milliseconds recover() {
    // Only simulated members run without pre-votes. Then one that cannot win
    // may take many terms from one that can.
    constexpr auto patience = milliseconds{60'000};
    world_.heal();
    recovery way{world_, true};
    auto begin = world_.now;
    while (world_.now - begin < patience) {
      world_.run_for(milliseconds{20});
      if (way.look())
        return std::chrono::duration_cast<milliseconds>(world_.now - begin);
    }
    throw violation{way.complaint()};
  }

  dice chance_;
  world world_;
  bool reshapes_;
  bool restless_;
  bool rots_ = false;
};

} // namespace coppice::test
