// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/faults.hpp"

#include "tests/simulation/replica_rules.hpp"
#include "tests/simulation/trace.hpp"

namespace coppice::sim {

namespace {

/// One occurrence of a fault.
struct strike {
  cluster& all;
  machine& victim;
  duration length;
};

// -- processes and disks ------------------------------------------------------

void restart_later(const strike& x) {
  sleep_for(x.length);
  x.victim.start();
}

void crash(const strike& x) {
  x.victim.kill();
  check_replicas(x.victim.config());
  restart_later(x);
}

/// The second crash hits the recovery or the adoption.
void crash_twice(const strike& x) {
  for (auto i = 0; i < 2; ++i) {
    crash({x.all, x.victim, between(0ms, 100ms)});
    sleep_for(between(0ms, 300ms));
  }
}

void shut_down(const strike& x) {
  x.victim.shut_down();
  restart_later(x);
}

void freeze(const strike& x) {
  x.victim.node().frozen_until = now() + x.length;
}

void stall_disk(const strike& x) {
  x.victim.node().disk_stalled_until = now() + x.length;
}

void crash_managers(const strike& x) {
  for (size_t i = 0; i < cluster::manager_count; ++i)
    x.all.machines[i].kill();
  sleep_for(x.length);
  for (size_t i = 0; i < cluster::manager_count; ++i)
    x.all.machines[i].start();
}

void lose_disk(const strike& x) {
  x.victim.kill();
  auto& dir = x.victim.config().data.dir;
  std::filesystem::remove_all(dir);
  restart_later(x);
}

void break_node(const strike& x) {
  x.all.book.broken_nodes.insert(x.victim.name());
  sleep_for(x.length);
  x.all.book.broken_nodes.erase(x.victim.name());
  x.all.release(x.victim);
}

// -- the network --------------------------------------------------------------

void isolate(const strike& x) {
  for (auto& other : x.all.machines) {
    x.all.net.cut(x.victim.host(), other.host(), x.length);
    x.all.net.cut(other.host(), x.victim.host(), x.length);
    other.is_disturbed |= x.victim.config().node.roles.manager;
  }
}

/// Their tasks then have nowhere else to go, and wait for offers.
void isolate_workers(const strike& x) {
  for (auto* worker : x.all.workers) {
    worker->is_disturbed = true;
    isolate({x.all, *worker, x.length});
  }
}

void cut_one_way(const strike& x) {
  auto is_inbound = percent(50);
  for (auto& other : x.all.machines)
    if (&other != &x.victim && percent(60)) {
      auto [from, to] = is_inbound ? std::pair{&other, &x.victim}
                                   : std::pair{&x.victim, &other};
      record(whole_cluster, "  from " + from->name() + " to " + to->name());
      x.all.net.cut(from->host(), to->host(), x.length);
      other.is_disturbed = true;
    }
}

void reset_connections(const strike& x) {
  x.all.net.reset(x.victim.host());
}

void power_off(const strike& x) {
  isolate(x);
  x.victim.power_off();
  restart_later(x);
}

// -- operators ----------------------------------------------------------------

void drain(const strike& x) {
  proto::Request request;
  request.mutable_drain()->set_node(x.victim.name());
  request.mutable_drain()->set_deadline_ms(
    percent(50) ? 0 : to_ms(between(1ms, x.length)));
  x.all.insist(request);
  sleep_for(x.length);
  x.all.release(x.victim);
}

void regenerate(const strike& x) {
  proto::Request request;
  request.mutable_regenerate()->set_target(x.victim.name());
  x.all.ask(request);
}

void move_product(const strike& x) {
  proto::Request request;
  request.mutable_bind()->set_product(percent(50) ? "a" : "b");
  request.mutable_bind()->set_shard(below(x.all.shards));
  x.all.ask(request);
}

void cap_queue(const strike& x) {
  proto::Request request;
  request.mutable_limits()->set_product("a");
  auto& change = *request.mutable_limits()->mutable_change();
  change.mutable_set()->set_max_waiting(1);
  x.all.insist(request);
  sleep_for(x.length);
  change.mutable_reset()->Swap(change.mutable_set());
  x.all.insist(request);
}

void set_history(const strike& x) {
  proto::Request request;
  request.mutable_limits()->set_product("b");
  request.mutable_limits()->mutable_change()->mutable_set()->set_history_ms(
    to_ms(between(1s, 1h)));
  x.all.ask(request);
}

void transfer_lead(const strike& x) {
  proto::Request request;
  request.mutable_manager()->set_transfer(x.victim.name());
  request.mutable_manager()->set_of_group(
    percent(30) ? "cluster" : fmt::format("shard-{}", below(x.all.shards)));
  x.all.ask(request);
}

void remove_and_add(const strike& x) {
  proto::Request request;
  request.mutable_manager()->set_remove(x.victim.name());
  x.all.insist(request);
  sleep_for(x.length);
  auto& added = *request.mutable_manager()->mutable_add();
  added.set_name(x.victim.name());
  added.set_address(fmt::format("127.0.0.1:{}", x.victim.host()));
  record(whole_cluster, "  added: " + x.all.insist(request).ShortDebugString());
}

// -- the table ----------------------------------------------------------------

/// Adds a request to kill each actor below *part*.
void add_kills(const proto::TreePart& part, const proto::Request& above,
               std::vector<proto::Request>& out) {
  for (auto& x : part.parts())
    if (x.work().empty()) {
      auto request = above;
      request.mutable_part()->add_path(x.name());
      out.push_back(request);
      add_kills(x, request, out);
    }
}

/// Marks the victim's commands that had not ended before *since*.
void note_lost_executor(const strike& x, duration since) {
  for (auto& [number, user] : x.all.book.users)
    for (auto& y : user.executions)
      y.has_lost_executor |= y.node == x.victim.name() && y.ended_at >= since;
}

void kill_actors(const strike& x) {
  for (auto i = 0; i < 3; ++i) {
    proto::Request request;
    request.mutable_tree()->set_node(x.victim.name());
    auto tree = x.all.ask(request).tree();
    request.mutable_part()->set_node(x.victim.name());
    request.mutable_part()->mutable_kill()->set_force(true);
    std::vector<proto::Request> kills;
    add_kills(tree.root(), request, kills);
    if (kills.empty())
      return;
    auto& chosen = kills[below(kills.size())];
    record(whole_cluster, "  " + chosen.part().ShortDebugString());
    expect_killed_actors(x.victim.name());
    auto asked_at = now();
    auto hits_executor = chosen.part().path(0) == "worker";
    // The next executor may start a command before the reply arrives.
    if (hits_executor)
      note_lost_executor(x, asked_at);
    x.all.ask(chosen);
    if (hits_executor)
      note_lost_executor(x, asked_at);
    sleep_for(x.length / 3);
  }
}

enum class victims : uint8_t { managers, workers };

struct fault {
  const char* name;
  victims among;
  void (*inject)(const strike&);
  /// A second such fault could exceed what three managers can survive.
  bool is_once = false;
};

constexpr fault faults[] = {
  {"manager crashes", victims::managers, crash},
  {"manager crashes twice", victims::managers, crash_twice},
  {"manager shuts down", victims::managers, shut_down},
  {"manager freezes", victims::managers, freeze},
  {"manager's disk stalls", victims::managers, stall_disk},
  {"manager loses its disk", victims::managers, lose_disk, true},
  {"manager is removed", victims::managers, remove_and_add, true},
  {"manager is isolated", victims::managers, isolate},
  {"manager is cut one way", victims::managers, cut_one_way},
  {"manager's connections break", victims::managers, reset_connections},
  {"manager is regenerated", victims::managers, regenerate},
  {"manager takes a lead", victims::managers, transfer_lead},
  {"manager's actors are killed", victims::managers, kill_actors},
  {"all managers crash", victims::managers, crash_managers},
  {"product moves", victims::managers, move_product},
  {"queue is capped", victims::managers, cap_queue},
  {"history is set", victims::managers, set_history},
  {"worker crashes", victims::workers, crash},
  {"worker crashes twice", victims::workers, crash_twice},
  {"worker shuts down", victims::workers, shut_down},
  {"worker loses power", victims::workers, power_off},
  {"worker is broken", victims::workers, break_node},
  {"worker freezes", victims::workers, freeze},
  {"worker's disk stalls", victims::workers, stall_disk},
  {"worker is isolated", victims::workers, isolate},
  {"all workers are isolated", victims::workers, isolate_workers},
  {"worker is cut one way", victims::workers, cut_one_way},
  {"worker's connections break", victims::workers, reset_connections},
  {"worker is drained", victims::workers, drain},
  {"worker's actors are killed", victims::workers, kill_actors},
  {"worker is regenerated", victims::workers, regenerate},
};

/// Most races happen when a fault ends just as the leases expire.
duration draw_length(const cluster& target) {
  if (percent(50))
    return target.machines.front().config().lease.duration
           + between(-500ms, 1'500ms);
  return between(100ms, percent(50) ? 1s : 8s);
}

} // namespace

void inject_faults(cluster& target, duration time) {
  // Consecutive seeds begin with each fault in turn.
  std::vector<fault> enabled{faults[current_seed() % std::size(faults)]};
  std::ranges::copy_if(faults, std::back_inserter(enabled), [](auto& x) {
    return percent(x.inject == isolate_workers   ? 60
                   : x.among == victims::workers ? 20
                                                 : 10);
  });
  auto active = 0;
  auto is_first = true;
  auto max_gap = percent(50) ? 2s : 5s;
  for (auto end = now() + time; now() < end && !enabled.empty();) {
    sleep_for(between(0s, max_gap));
    auto chosen
      = enabled.begin()
        + (std::exchange(is_first, false) ? 0 : below(enabled.size()));
    const strike x{target,
                   chosen->among == victims::workers ? target.any_worker()
                                                     : target.any_manager(),
                   draw_length(target)};
    record(whole_cluster, fmt::format("{}: {}, {} ms", chosen->name,
                                      x.victim.name(), to_ms(x.length)));
    cover(std::string{"fault: "} + chosen->name);
    x.victim.is_disturbed = true;
    notify(&target);
    ++active;
    spawn(this_process(), [&active, x, inject = chosen->inject] {
      auto over_at = now() + x.length;
      inject(x);
      sleep_for(over_at - now());
      --active;
    });
    if (chosen->is_once)
      std::erase_if(enabled, [](auto& y) { return y.is_once; });
  }
  while (active > 0)
    sleep_for(100ms);
  record(whole_cluster, "all faults have ended");
}

std::vector<std::string> fault_names() {
  std::vector<std::string> out;
  for (auto& x : faults)
    out.push_back(std::string{"fault: "} + x.name);
  return out;
}

} // namespace coppice::sim
