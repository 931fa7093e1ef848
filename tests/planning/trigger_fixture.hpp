// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/triggers/restored_triggers.hpp"
#include "planning/triggers/trigger_planner.hpp"
#include "storage/rows/backlog_rows.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/state_machine/restore.hpp"
#include "storage/tables/formats.hpp"
#include "tests/storage/machine.hpp"

#include <functional>
#include <set>
#include <string>

namespace coppice::test {

/// The cluster group with a leader that fires triggers, and fake shards that
/// reject a batch of submits that exceeds `limit`.
struct trigger_fixture {
  explicit trigger_fixture(batch_limit max_batch = {},
                           uint32_t format = tables_format)
    : limit(max_batch),
      cluster(format) {
    pass(0);
    set_worker(true);
  }

  /// Applies *f* to the tables as one log entry.
  void write(const std::function<void(table_view&)>& f) {
    unwrap(cluster.store().apply(f, {{cluster.store().applied() + 1, 1}, {}}));
  }

  /// Advances the clock by *seconds*.
  void pass(int64_t seconds) {
    now += seconds;
    cluster.now_ms = cluster.date_ms = now * 1'000;
  }

  /// Makes the only worker healthy, or down.
  void set_worker(bool is_up) {
    proto::Command command;
    auto& x = *command.mutable_node();
    x.set_node("w");
    x.set_incarnation(is_up ? ++incarnation : incarnation);
    proto::NodeCard card;
    card.set_worker(true);
    if (is_up)
      x.set_registered(card.SerializeAsString());
    else
      x.set_down(static_cast<uint32_t>(down_cause::refused));
    cluster.run(command);
  }

  static proto::Trigger trigger(const std::string& name,
                                const std::string& event,
                                bool needs_all = false) {
    proto::Trigger x;
    x.set_name(name);
    x.mutable_task()->set_kind("noop");
    if (!event.empty())
      x.mutable_schedule()->add_on(event);
    if (needs_all)
      x.mutable_schedule()->set_needs(proto::NODES_ALL);
    return x;
  }

  void commit(const proto::DefinitionCommand& x) {
    proto::Command command;
    *command.mutable_definition() = x;
    demand(!cluster.run(command).definition().has_error(), "it is stored");
  }

  void define(const proto::Trigger& x) {
    proto::DefinitionCommand command;
    *command.add_put_triggers() = x;
    commit(command);
    new_leader();
  }

  uint64_t emit(const std::string& name, const std::string& key = {}) {
    proto::Command command;
    auto& x = *command.mutable_note();
    x.set_text("x");
    x.set_name(name);
    x.set_key(key);
    x.set_dedupe_ms(window_s * 1'000);
    return cluster.run(command).note().number();
  }

  /// Replaces the planner with a fresh one, as a change of leader does.
  void new_leader() {
    leader = trigger_planner{"a", limit};
  }

  /// Simulates a restore from a backup.
  void restore() {
    write([this](table_view& view) {
      state_machine::restoration{{now * 1'000, 1, 1, {}, record_missed_times}}
        .begin(view);
    });
    new_leader();
  }

  /// Stands in for the shard to which the planner submits *runs*.
  proto::Reply submit(const std::vector<due_run>& runs) {
    proto::Reply reply;
    size_t bytes = 0;
    for (auto& x : runs)
      bytes += x.spec.size();
    if (runs.size() > limit.items || (runs.size() > 1 && bytes > limit.bytes)
        || refuses_batch()) {
      reply.mutable_error()->set_code(
        static_cast<uint32_t>(ec::invalid_argument));
      return reply;
    }
    for (auto& x : runs) {
      auto& why = *reply.mutable_submit()->add_items()->mutable_error();
      auto code = answer(x);
      why.set_code(static_cast<uint32_t>(code));
      why.set_message("no");
      if (code == ec{} || code == ec::deadline_exceeded)
        started.insert(x.key);
    }
    return reply;
  }

  /// Performs one step of the leader's work. Returns whether there was any
  /// work.
  bool step() {
    if (!leader.records().empty()) {
      auto& x = leader.records().seal_first();
      auto items = x.backlog_size() + x.put_firings_size();
      demand(static_cast<size_t>(items) <= limit.items,
             "a command keeps its limit");
      commit(x);
      leader.records().pop();
      return true;
    }
    if (auto progress = leader.progress(now))
      commit(*progress);
    return cluster.read([this](const table_view& view) {
      while (!leader.is_loaded())
        leader.load(view, now);
      if (leader.wake().value_or(now + 1) > now
          && !leader.events().is_due(get_node_list_head(view).last_event, now))
        return false;
      auto runs = leader.next(view, now).runs;
      auto reply = submit(runs);
      for (size_t i = 0; i < runs.size(); ++i)
        leader.settled(runs[i], fate_in(reply, i), now);
      return true;
    });
  }

  /// Advances the clock by one second, and runs the leader until it is idle.
  void work() {
    pass(1);
    for (auto i = 0; step(); ++i)
      demand(i < 10'000, "the leader comes to rest");
  }

  uint64_t backlog(const std::string& name) {
    return cluster.read(
      [&](auto& view) { return get_backlog_size(view, name); });
  }

  /// Returns the recorded firings of a trigger, which are those that it skipped
  /// or could not start.
  std::vector<proto::NodeFiring> given_up(const std::string& name) {
    return cluster.read([&](auto& view) { return get_firings(view, name); });
  }

  /// How long the idempotency key of an event is remembered at least.
  static constexpr int64_t window_s = 600;

  batch_limit limit;
  machine cluster;
  trigger_planner leader{"a", limit};
  int64_t now = 1'750'000'000;
  uint64_t incarnation = 0;
  /// The idempotency keys of the runs that the shards have accepted.
  std::set<std::string> started;
  std::function<bool()> refuses_batch = [] { return false; };
  /// Returns a shard's error code for the submit of a run; `ec{}` for success.
  std::function<ec(const due_run&)> answer = [](auto&) { return ec{}; };
};

} // namespace coppice::test
