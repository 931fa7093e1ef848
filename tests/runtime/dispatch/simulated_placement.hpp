// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/dispatcher.hpp"
#include "runtime/dispatch/slot_pool.hpp"
#include "runtime/dispatch/worker_credit.hpp"
#include "tests/runtime/dispatch/memory_queue.hpp"

#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace coppice::test {

/// Simulates shards and workers on a virtual clock in milliseconds, with the
/// real `dispatcher`, `worker_credit` and `slot_pool`. Messages are delayed,
/// but stay in order.
class simulated_placement {
public:
  struct task {
    resources size;
    int64_t takes_ms = 0;
    uint32_t shard = 0;
    uint32_t product = 1;
    int priority = 0;
    std::vector<pool_limit> pools{};
    task_traits traits{};
    uint32_t nodes = 1;
    uint32_t owner = 0;

    /// For a later rank: the index of its gang.
    std::optional<size_t> gang{};

    /// The ranks of the current attempt that have not started.
    uint32_t missing_ranks = 0;
    /// When the task started; -1 while it waits.
    int64_t started_ms = -1;
    /// The index of the node that runs the task.
    size_t node = 0;
    /// The resources that the task has taken from its node's pool.
    booking has{};
    bool is_running = false;
  };

  simulated_placement(const std::vector<resources>& nodes, uint32_t shards,
                      uint32_t seed)
    : rng_(seed),
      shards_(shards) {
    for (auto& size : nodes)
      nodes_.push_back({size, nullptr, std::vector<link>(shards)});
    for (uint32_t i = 0; i < shards; ++i)
      shards_[i].leader = std::make_unique<dispatcher>();
    for (size_t i = 0; i < nodes.size(); ++i)
      restart_node(i);
  }

  // -- events -----------------------------------------------------------------

  /// Returns the index of the task in `tasks`.
  size_t submit(task x) {
    tasks.push_back(std::move(x));
    ++waiting;
    enqueue(tasks.size() - 1);
    return tasks.size() - 1;
  }

  void set_limits(const limits_by_product& xs) {
    limits_ = xs;
    for (auto& x : shards_)
      x.leader->set_limits(xs);
  }

  /// Replaces the leader of a shard by one that knows only the queue.
  void fail_over(uint32_t number) {
    auto& x = shards_[number];
    x.leader = std::make_unique<dispatcher>();
    ++x.term;
    x.leader->set_limits(limits_);
    x.dispatch_from_ms = now_ms + 1'000;
    for (auto& [needs, task_class] : x.classes)
      x.leader->define_class(task_class, "exec", {}, std::get<0>(needs),
                             std::get<1>(needs), std::get<2>(needs),
                             std::get<3>(needs));
    for (auto& [pair, unused] : x.queue.waiting)
      x.leader->mark_ready(pair.first, pair.second);
    for (size_t i = 0; i < nodes_.size(); ++i)
      reconnect(i, number);
  }

  /// Starts the next incarnation of a node, which adopts what runs there.
  void restart_node(size_t number) {
    auto& x = nodes_[number];
    std::vector<std::string> devices;
    for (uint32_t i = 0; i < x.size.whole_gpus(); ++i)
      devices.push_back(std::to_string(i));
    x.pool = std::make_unique<slot_pool>(x.size.slots, x.size.ram_mib, devices);
    for (size_t i = 0; i < tasks.size(); ++i)
      if (auto& y = tasks[i]; y.is_running && y.node == number) {
        y.has.listing = 0;
        x.pool->occupy(y.has);
        publish_end(i);
      }
    for (uint32_t i = 0; i < shards_.size(); ++i)
      x.pool->join();
    for (uint32_t i = 0; i < shards_.size(); ++i)
      reconnect(number, i);
  }

  /// Handles the next event, unless it is after *until_ms*.
  bool step(int64_t until_ms) {
    if (events_.empty() || events_.begin()->first > until_ms)
      return false;
    auto next = events_.extract(events_.begin());
    now_ms = next.key();
    next.mapped()();
    return true;
  }

  /// Makes all nodes pull every second until *until_ms*, as real ones do.
  void keep_alive(int64_t until_ms) {
    for (size_t i = 0; i < nodes_.size(); ++i)
      pull_all(i);
    if (now_ms < until_ms)
      after(1'000, [=, this] { keep_alive(until_ms); });
  }

  void after(int64_t ms, std::function<void()> what) {
    events_.emplace(now_ms + ms, std::move(what));
  }

  // -- what happened ----------------------------------------------------------

  std::vector<task> tasks;
  int64_t now_ms = 0;
  /// Number of tasks that have not started.
  size_t waiting = 0;
  /// The resources that all running tasks occupy.
  resources in_use;
  /// The same, by product.
  holdings held;

  /// How often a shard with waiting tasks sends its demand to the other shards.
  int64_t demand_interval_ms = 250;
  /// Number of assignments that a node rejected for lack of free resources.
  size_t refusals = 0;
  std::function<void(const task&)> on_start = [](const task&) {};

private:
  /// A connection between a node and a leader.
  struct link {
    /// Counts reconnects. A message from an earlier connection is dropped.
    uint64_t serial = 0;
    worker_credit credit{};
    /// The number of the last assignment that the node has received.
    uint64_t seen = 0;
    /// When the last message arrives, in each direction.
    int64_t to_leader_ms = 0;
    int64_t to_node_ms = 0;
    uint64_t running_version = 0;
  };

  struct node {
    resources size;
    std::unique_ptr<slot_pool> pool;
    std::vector<link> links;
  };

  struct shard {
    std::unique_ptr<dispatcher> leader;
    uint64_t term = 0;
    bool is_dispatch_scheduled = false;
    bool is_demand_scheduled = false;
    /// The leader dispatches nothing before this time.
    int64_t dispatch_from_ms = 0;
    memory_queue queue;
    /// The id of the task class for each size, list of pools, node count and
    /// owner.
    std::map<std::tuple<resources, std::vector<pool_limit>, uint32_t, uint32_t>,
             uint32_t>
      classes;
  };

  static worker_key key_of(size_t node) {
    return {std::to_string(node), 1};
  }

  task_id id_of(size_t index) const {
    return {tasks[index].product, 1, index};
  }

  void publish_end(size_t index) {
    auto& x = tasks[index];
    auto end = x.traits.latest_end(std::chrono::milliseconds{x.started_ms}, {});
    if (end != unknown_time)
      nodes_[x.node].pool->list(x.has, {id_of(index), x.size, end});
  }

  void set_time(shard& x) const {
    x.queue.now = std::chrono::milliseconds{now_ms};
    x.leader->set_time(x.queue.now);
  }

  /// Delivers a message after a random delay, but not before the previous
  /// message on the link, which arrives at *last_ms*. Updates *last_ms*.
  void send(int64_t& last_ms, std::function<void()> what) {
    last_ms = std::max(last_ms, now_ms + 1 + static_cast<int64_t>(rng_() % 8));
    events_.emplace(last_ms, std::move(what));
  }

  void enqueue(size_t index) {
    auto& x = tasks[index];
    if (x.gang)
      return;
    auto& to = shards_[x.shard];
    auto next = static_cast<uint32_t>(to.classes.size() + 1);
    auto task_class
      = to.classes.try_emplace({x.size, x.pools, x.nodes, x.owner}, next)
          .first->second;
    queue_position at{x.priority, 1, index};
    if (x.traits != task_traits{})
      to.queue.traits[index] = x.traits;
    to.queue.waiting[{x.product, task_class}].insert(at);
    to.leader->define_class(task_class, "exec", {}, x.size, x.pools, x.nodes,
                            x.owner);
    to.leader->mark_ready(x.product, task_class, at);
    dispatch_soon(x.shard);
  }

  void reconnect(size_t n, uint32_t s) {
    auto& x = nodes_[n].links[s];
    x = {x.serial + 1};
    shards_[s].leader->withdraw(key_of(n));
    shards_[s].leader->forget_reports(key_of(n));
    nodes_[n].pool->save(s, {});
    pull_all(n);
  }

  void pull_all(size_t n) {
    for (uint32_t s = 0; s < shards_.size(); ++s) {
      auto& x = nodes_[n].links[s];
      auto& pool = *nodes_[n].pool;
      holdings taken;
      auto slots = pool.share(&taken);
      std::optional<running_report> running;
      if (auto attempts = pool.running_since(x.running_version))
        running = {std::move(*attempts)};
      send(x.to_leader_ms, [=, this, &x, serial = x.serial, seen = x.seen,
                            update = pool.news_for(s)] {
        if (serial != x.serial)
          return;
        x.credit.pulled(slots, seen, taken);
        set_time(shards_[s]);
        shards_[s].leader->hear_running(key_of(n), running,
                                        {seen, x.credit.sent()});
        shards_[s].leader->offer(key_of(n), {"exec"}, {}, x.credit.available());
        shards_[s].leader->hear_holdings(key_of(n), x.credit.held());
        shards_[s].leader->hear(key_of(n), update);
        dispatch_soon(s);
      });
    }
  }

  void dispatch_soon(uint32_t s) {
    if (!std::exchange(shards_[s].is_dispatch_scheduled, true))
      after(2, [this, s] { dispatch(s); });
  }

  void broadcast_demand(uint32_t s) {
    auto& x = shards_[s];
    x.is_demand_scheduled = false;
    dispatch(s);
    if (shards_.size() == 1)
      return;
    auto demand = x.leader->demand(x.queue);
    demand.set_group(std::to_string(s));
    for (uint32_t to = 0; to < shards_.size(); ++to)
      if (to != s)
        after(3, [=, this] {
          set_time(shards_[to]);
          shards_[to].leader->hear(demand);
          dispatch_soon(to);
        });
  }

  /// Commits the end of a lease, shortly after the node has freed its
  /// resources.
  void end_lease(size_t index) {
    after(15, [=, this] {
      auto& x = tasks[index];
      auto& all = shards_[x.shard].queue.leases[x.product];
      all = all.less(x.size);
      shards_[x.shard].queue.leased_tasks.erase(index);
      shards_[x.shard].queue.granted.erase(id_of(index));
      for (auto& pool : x.pools)
        --shards_[x.shard].queue.leased[{x.product, pool.name}];
      if (shards_[x.shard].leader->lease_ended(x.product))
        dispatch_soon(x.shard);
    });
  }

  void dispatch(uint32_t s) {
    auto& x = shards_[s];
    x.is_dispatch_scheduled = false;
    set_time(x);
    if (x.leader->has_waiting() && !std::exchange(x.is_demand_scheduled, true))
      after(demand_interval_ms, [this, s] { broadcast_demand(s); });
    if (now_ms < x.dispatch_from_ms)
      return;
    auto picks = x.leader->pick_all(x.queue, 1'000);
    send_reservations(s);
    if (picks.empty())
      return;
    after(5, [=, this, &x, term = x.term] {
      if (term != x.term)
        return;
      for (auto& pick : picks) {
        x.queue.waiting[{pick.id.product, pick.task_class}].erase(
          {tasks[pick.id.sequence].priority, 1, pick.id.sequence});
        auto first_rank = tasks.size();
        lease_ranks(pick);
        if (x.leader->settled(pick.id, true))
          dispatch_soon(s);
        assign(std::stoul(pick.worker.node), pick.id.sequence);
        for (auto& worker : pick.others)
          assign(std::stoul(worker.node), first_rank++);
      }
      send_reservations(s);
    });
  }

  void lease(size_t index, uint32_t task_class) {
    auto& x = tasks[index];
    auto& queue = shards_[x.shard].queue;
    queue.granted[id_of(index)]
      = {task_class, std::chrono::milliseconds{now_ms}};
    for (auto& pool : x.pools)
      ++queue.leased[{x.product, pool.name}];
    queue.leases[x.product] += x.size;
    queue.leased_tasks.insert(index);
  }

  /// Each later rank of each attempt is a new entry of `tasks`.
  void lease_ranks(const dispatcher::pick& x) {
    auto rank = tasks[x.id.sequence];
    tasks[x.id.sequence].missing_ranks = rank.nodes;
    lease(x.id.sequence, x.task_class);
    rank.gang = x.id.sequence;
    rank.pools.clear();
    auto& queue = shards_[rank.shard].queue;
    for (size_t i = 0; i < x.others.size(); ++i) {
      queue.traits[tasks.size()] = rank.traits;
      queue.later_ranks.insert(tasks.size());
      tasks.push_back(rank);
      lease(tasks.size() - 1, x.task_class);
    }
  }

  void send_reservations(uint32_t s) {
    for (auto& [key, all] : shards_[s].leader->take_orders()) {
      auto n = std::stoul(key.node);
      auto& x = nodes_[n].links[s];
      send(x.to_node_ms, [=, this, &x, serial = x.serial, all = all] {
        if (serial == x.serial && nodes_[n].pool->save(s, all))
          pull_all(n);
      });
    }
  }

  void assign(size_t n, size_t index) {
    auto& x = nodes_[n].links[tasks[index].shard];
    auto number = x.credit.send({{tasks[index].product, tasks[index].size}});
    send(x.to_node_ms, [=, this, &x, serial = x.serial] {
      if (serial != x.serial) {
        end_lease(index);
        return enqueue(index);
      }
      x.seen = number;
      start(n, index);
      pull_all(n);
    });
  }

  void start(size_t n, size_t index) {
    auto& x = tasks[index];
    auto got = nodes_[n].pool->take(x.size, x.product);
    if (!got) {
      ++refusals;
      end_lease(index);
      return after(300, [=, this] { enqueue(index); });
    }
    x.has = std::move(*got);
    x.node = n;
    x.started_ms = now_ms;
    x.is_running = true;
    publish_end(index);
    in_use += x.size;
    held[x.product] += x.size;
    if (auto& whole = tasks[x.gang.value_or(index)];
        --whole.missing_ranks == 0) {
      --waiting;
      on_start(whole);
    }
    after(x.takes_ms, [=, this] {
      if (tasks[index].missing_ranks > 0)
        after(300, [=, this] { enqueue(index); });
      tasks[index].is_running = false;
      in_use = in_use.less(tasks[index].size);
      auto& own = held[tasks[index].product];
      own = own.less(tasks[index].size);
      end_lease(index);
      nodes_[n].pool->give_back(tasks[index].has);
      pull_all(n);
    });
  }

  std::mt19937 rng_;
  limits_by_product limits_;
  std::vector<node> nodes_;
  std::vector<shard> shards_;
  std::multimap<int64_t, std::function<void()>> events_;
};

} // namespace coppice::test
