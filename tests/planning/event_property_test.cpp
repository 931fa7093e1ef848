// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// A trigger of a service that moves from node to node. Each event and each due
// time must start it once.

#include "planning/triggers/trigger_planner.hpp"
#include "storage/rows/definition_tables.hpp"
#include "tests/storage/machine.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <map>
#include <random>
#include <set>
#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

constexpr int64_t begin_s = 1'750'000'000;

proto::Command trigger(const std::string& name, const std::string& event) {
  proto::Command out;
  auto& x = *out.mutable_definition()->add_put_triggers();
  x.set_name(name);
  x.mutable_task()->set_kind("noop");
  x.mutable_schedule()->add_on(event);
  return out;
}

void begin(machine& x) {
  x.date_ms = begin_s * 1'000;
}

class chances {
public:
  explicit chances(uint32_t seed) : random_(seed) {
    // nop
  }

  int64_t pick(int64_t least, int64_t most) {
    return std::uniform_int_distribution<int64_t>{least, most}(random_);
  }

  bool chance(int percent) {
    return pick(1, 100) <= percent;
  }

private:
  std::mt19937 random_;
};

/// Lets a new planner load all triggers.
void load(machine& tables, trigger_planner& x, int64_t now) {
  x.observe(now);
  while (!x.is_loaded())
    tables.read([&](const table_view& view) {
      x.load(view, now);
      return 0;
    });
}

struct node {
  std::string name;
  machine own;
  trigger_planner planner{""};
  /// Keys of the runs that started here.
  std::set<std::string> keys;
};

class moving_service {
public:
  explicit moving_service(uint32_t seed) : luck_(seed) {
    begin(cluster_);
    auto command = trigger("p/t", "e");
    auto& rules = *command.mutable_definition()
                     ->mutable_put_triggers(0)
                     ->mutable_schedule();
    rules.set_where("resource:s");
    rules.mutable_every()->set_seconds(2);
    for (size_t i = 0; i < nodes_.size(); ++i) {
      nodes_[i].name = std::string(1, static_cast<char>('a' + i));
      begin(nodes_[i].own);
      nodes_[i].own.run(command);
    }
  }

  void run() {
    for (auto i = 1; i <= 100; ++i) {
      now_ = begin_s + i;
      // After a minute without an owner, only the last time counts.
      if (luck_.chance(owner_ == nodes_.size() ? 40 : 10))
        owner_ = static_cast<size_t>(luck_.pick(0, 3));
      if (i > 95)
        owner_ = 0;
      tell_event(i);
      for (size_t n = 0; n < nodes_.size(); ++n)
        work(nodes_[n], n == owner_);
    }
  }

  void check() const {
    std::map<std::string, int> count;
    for (auto& x : nodes_)
      for (auto& key : x.keys)
        ++count[key];
    for (auto& [key, n] : count)
      demand(n == 1, key + " has started on two nodes");
    demand(count.size() + lost_ == 50 + events_,
           "each time and each event has started it, but for "
             + std::to_string(lost_) + " that were lost with a node");
  }

private:
  /// Tells all nodes about an event.
  void tell_event(int i) {
    if (!luck_.chance(20) || i > 95)
      return;
    ++events_;
    for (auto& x : nodes_) {
      proto::Command event;
      auto& note = *event.mutable_definition()->add_events();
      note.set_text("x");
      note.set_name("e");
      note.set_key(std::to_string(events_));
      note.set_at_ms(now_ * 1'000);
      x.own.date_ms = now_ * 1'000;
      x.own.run(event);
    }
  }

  void work(node& x, bool has_service) {
    if (luck_.chance(5))
      x.planner = trigger_planner{}; // Its process has restarted.
    firing_place here{x.name, {}, {}, {}};
    if (has_service)
      here.services.insert("s");
    x.planner.stand_at(here);
    load(x.own, x.planner, now_);
    auto plan = x.own.read(
      [&](const table_view& view) { return x.planner.next(view, now_); });
    demand(has_service || plan.runs.empty(), "it starts where the service is");
    for (auto& run : plan.runs) {
      auto is_ours = claim(x, run);
      if (is_ours && !x.keys.contains(run.key) && luck_.chance(2)) {
        x.planner = trigger_planner{};
        // No other node may start it. This one does, if it still can.
        pending_.insert(run.key);
        break;
      }
      if (is_ours) {
        x.keys.insert(run.key);
        pending_.erase(run.key);
      }
      x.planner.settled(run, {}, now_);
    }
    lost_ = pending_.size();
  }

  bool claim(const node& x, const due_run& run) {
    proto::Command command;
    auto& firing = *command.mutable_definition()->add_put_firings();
    firing.set_trigger(run.trigger);
    firing.set_node(x.name);
    firing.set_key(run.key);
    firing.set_state(proto::LEASED);
    return cluster_.run(command).definition().taken().empty();
  }

  chances luck_;

  machine cluster_;

  std::array<node, 3> nodes_;

  /// Index of the node with the service; 3: none.
  size_t owner_ = 0;

  int64_t now_ = begin_s;

  size_t events_ = 0;

  std::set<std::string> pending_;

  size_t lost_ = 0;
};

template <class F>
void try_seeds(uint32_t count, F run) {
  for (auto seed : slow_seeds(count)) {
    try {
      run(seed);
    } catch (const std::exception& why) {
      CAF_FAIL("COPPICE_SEED=" << seed << ": " << why.what());
    }
  }
}

} // namespace

CAF_TEST(a trigger follows its service and starts once) {
  try_seeds(50, [](uint32_t seed) {
    moving_service x{seed};
    x.run();
    x.check();
  });
}
