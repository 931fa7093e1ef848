// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/product_route.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/state_clock.hpp"
#include "tests/cluster/letter.hpp"
#include "tests/cluster/replica_state.hpp"
#include "tests/cluster/task_ledger.hpp"
#include "tests/cluster/world.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace coppice::test {

/// One group of several: a replica on each machine with its state, and the
/// requests that wait for an answer.
class simulated_group : public world_observer {
public:
  // -- member types -----------------------------------------------------------

  struct surroundings {
    task_ledger* ledger = nullptr;
    std::function<void(letter)> reply;
    /// Cuts the power of the machine with that number.
    std::function<void(uint64_t, milliseconds)> power_off;
  };

  // -- constructors, destructors, and assignment operators --------------------

  /// @param common As for `world`.
  simulated_group(size_t number, uint32_t seed, uint64_t founders,
                  const replica_options& common, uint64_t newcomers,
                  surroundings x)
    : aut(seed, founders, common, newcomers),
      number_(number),
      around_(std::move(x)),
      states_(founders + newcomers),
      clocks_(founders + newcomers) {
    aut.observer = this;
  }

  simulated_group(const simulated_group&) = delete;

  simulated_group& operator=(const simulated_group&) = delete;

  // -- modifiers --------------------------------------------------------------

  /// Proposes what a letter asks of the machine that received it.
  void take(letter x) {
    auto& member = at(x.to);
    if (!member.alive())
      return;
    if (x.question.has_product() && !x.question.product().rebind())
      choose_shard(x);
    proto::Entry entry;
    set_times(member, entry);
    *entry.add_commands() = x.question;
    if (auto position = aut.propose(member, entry.SerializeAsString()))
      waiting_[{position->term, position->index}] = std::move(x);
    else
      refuse(x);
  }

  void applied(simulated_member& x, bool acknowledged) override {
    auto last = x.tables.applied();
    auto effect = states_[x.id() - 1].follow(x);
    check_time(x.id());
    around_.ledger->note_effect(number_, last.index, effect);
    auto asked = waiting_.find({last.term, last.index});
    if (!acknowledged || asked == waiting_.end())
      return;
    around_.reply(answer_to(asked->second, std::move(effect.outcome)));
    waiting_.erase(asked);
  }

  void power_off(simulated_member& x, milliseconds pause) override {
    around_.power_off(x.id(), pause);
  }

  // -- properties -------------------------------------------------------------

  simulated_member& at(uint64_t machine) {
    return aut.members()[machine - 1];
  }

  /// Returns the leader that a machine knows; 0 if none.
  uint64_t leader_for(uint64_t machine) {
    return at(machine).alive() ? at(machine).aut->leader() : 0;
  }

  bool is_led_by(uint64_t machine) {
    return at(machine).alive() && at(machine).aut->ready_to_lead();
  }

  /// Returns the state that a machine has applied.
  const replica_state& state(uint64_t machine) {
    auto& x = states_[machine - 1];
    x.follow(at(machine)); // A crash may have lost something since.
    return x;
  }

  world aut;

private:
  /// Sets the times of an entry, as the STATE_REPLICATOR does. The wall clocks
  /// of machines jump by hours every second.
  void set_times(simulated_member& x, proto::Entry& entry) {
    auto& clock = clocks_[x.id() - 1];
    clock.lead(x.aut->ready_to_lead() ? x.aut->term() : 0, aut.now, [&] {
      return state(x.id()).read(
        [](const table_view& view) { return get_time(view).state_ms; });
    });
    if (clock.runs())
      entry.set_wall_ms(clock.at(aut.now));
    auto jumps = static_cast<int64_t>((now_ms() / 1'000 * 7 + x.id()) % 21);
    entry.set_date_ms(now_ms() + (jumps - 10) * 3'600'000);
  }

  int64_t now_ms() const {
    return std::chrono::duration_cast<milliseconds>(aut.now.time_since_epoch())
      .count();
  }

  /// State time began at 0. It may stand still, but never run ahead.
  void check_time(uint64_t machine) {
    auto time = states_[machine - 1].read(
      [](const table_view& view) { return get_time(view).state_ms; });
    if (time > now_ms())
      throw violation{"state time is ahead by "
                      + std::to_string(time - now_ms()) + " ms"};
  }

  void choose_shard(letter& x) {
    auto& command = *x.question.mutable_product();
    auto shards = state(x.to).read(
      [](const table_view& view) { return get_shards(view).size(); });
    if (shards > 0)
      command.set_shard(
        first_shard(command.name(), static_cast<uint32_t>(shards)));
  }

  void refuse(const letter& x) {
    proto::Outcome said;
    said.mutable_error()->set_message("not the leader");
    around_.reply(answer_to(x, std::move(said)));
  }

  size_t number_;
  surroundings around_;
  std::vector<replica_state> states_;
  std::deque<state_clock> clocks_;
  /// Letters by term and index of the entries proposed for them.
  std::map<std::pair<uint64_t, uint64_t>, letter> waiting_;
};

} // namespace coppice::test
