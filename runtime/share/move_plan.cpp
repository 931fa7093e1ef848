// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/move_plan.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of waiting tasks that one plan considers.
constexpr auto max_planned_tasks = 64;

class preemption_planner {
public:
  preemption_planner(const std::vector<movable>& attempts,
                     const share_book& shares,
                     const capacity_finder& free_capacity)
    : shares_(shares),
      free_capacity_(free_capacity) {
    for (auto& x : attempts)
      if (x.is_leaving)
        remove(x);
      else
        sites_[x.worker].staying.push_back(&x);
  }

  /// Returns the level of *product* in the resources of *counted*.
  double fair_share_level_of(uint32_t product, const resources& counted) {
    return shares_.level_with(product, held(product), counted);
  }

  /// Plans capacity for one task, on the workers where preemption costs least.
  std::optional<planned_preemption> place(const unmet_demand& x) {
    std::optional<choice> best;
    for (auto& group : free_capacity_(x))
      if (auto found = choose_workers(x, group);
          found.workers.size() == x.nodes && meet_caps(x, found)
          && (!best || found.stopped.size() < best->stopped.size()))
        best = std::move(found);
    if (!best)
      return std::nullopt;
    planned_preemption out{x.product, x.task_class, best->workers, {}};
    for (auto* y : best->stopped) {
      out.moves.push_back(y->key);
      remove(*y);
    }
    for (auto& worker : out.workers)
      sites_[worker].taken += x.size;
    held(x.product) += x.size * x.nodes;
    return out;
  }

private:
  using victims = std::vector<const movable*>;

  using cost = std::tuple<bool, bool, double, int, int64_t>;

  /// The workers and victims for one task, before they join the plan.
  struct choice {
    void stop(const movable* x) {
      stopped.push_back(x);
      freed[x->key.task.product] += x->size;
    }

    std::vector<worker_key> workers;
    victims stopped;
    /// The resources of *stopped*.
    holdings freed;
  };

  /// A worker, and what the plan changes there.
  struct site {
    victims staying;
    resources freed;
    resources taken;
  };

  resources& held(uint32_t product) {
    return held_.try_emplace(product, shares_.of(product).held).first->second;
  }

  void remove(const movable& x) {
    auto& here = sites_[x.worker];
    std::erase(here.staying, &x);
    here.freed += x.size;
    held(x.key.task.product) = held(x.key.task.product).less(x.size);
  }

  /// Returns the cap that keeps *x* from starting once *freed* is free.
  std::optional<resource> cap_for(const unmet_demand& x, holdings& freed) {
    return exceeded_cap(shares_.limits_of(x.product),
                        held(x.product).less(freed[x.product]),
                        x.size * x.nodes);
  }

  /// At a cap, the product's own attempts cost least: some must stop anyway.
  cost cost_of(const movable* y, const unmet_demand& x, holdings& freed) {
    auto product = y->key.task.product;
    return {product != x.product && cap_for(x, freed).has_value(),
            y->idle_in_pool.empty(), -fair_share_level_of(product, y->size),
            y->priority, y->lost_work_ms};
  }

  /// Returns whether the attempt *y* may be preempted for *x*.
  /// @param freed The resources of the victims already chosen for *x*.
  bool yields(const movable& y, const unmet_demand& x, holdings& freed) {
    auto product = y.key.task.product;
    if (!y.idle_in_pool.empty())
      return y.idle_in_pool != x.python_pool;
    if (product == x.product)
      return y.priority < x.priority;
    // The two tasks contend for what both request. The level of *x* is at least
    // the one that decides whether it gets the freed resources.
    auto both = x.size.at_most(y.size);
    return shares_.level_with(product, held(product).less(freed[product]), both)
             > shares_.level_with(x.product, held(x.product) + x.size * x.nodes,
                                  both + shares_.contended_in(x.size))
           || (held(x.product).slots == 0 && !x.is_preemptible);
  }

  /// Returns the attempts that must stop for one rank of *x* to fit on a
  /// worker.
  std::optional<victims> victims_for(const unmet_demand& x,
                                     const worker_capacity& on,
                                     holdings freed) {
    auto& here = sites_[on.worker];
    auto room = (on.free + here.freed).less(here.taken);
    victims out;
    while (!room.covers(x.size)) {
      auto lacking = x.size.less(room).scarcest();
      const movable* next = nullptr;
      for (auto* y : here.staying)
        if (y->size[lacking] > 0 && yields(*y, x, freed)
            && (!next || cost_of(y, x, freed) < cost_of(next, x, freed))
            && std::ranges::count(out, y) == 0)
          next = y;
      if (!next)
        return std::nullopt;
      out.push_back(next);
      room += next->size;
      freed[next->key.task.product] += next->size;
    }
    return out;
  }

  /// Returns the cheapest workers for the ranks of *x*, which may be too few.
  choice choose_workers(const unmet_demand& x,
                        const std::vector<worker_capacity>& group) {
    choice out;
    std::vector<std::tuple<size_t, cost, const worker_capacity*>> rated;
    for (auto& on : group)
      if (auto ys = victims_for(x, on, {}))
        rated.emplace_back(
          ys->size(), ys->empty() ? cost{} : cost_of(ys->front(), x, out.freed),
          &on);
    std::ranges::sort(rated);
    for (auto& [count, price, on] : rated) {
      if (out.workers.size() == x.nodes)
        break;
      // The victims on the other workers have lowered their products' levels.
      if (auto ys = victims_for(x, *on, out.freed)) {
        out.workers.push_back(on->worker);
        for (auto* y : *ys)
          out.stop(y);
      }
    }
    return out;
  }

  /// Adds victims on any worker until *x* is within its product's caps.
  /// @returns Whether there are enough.
  bool meet_caps(const unmet_demand& x, choice& out) {
    if (!cap_for(x, out.freed))
      return true;
    const std::set<const movable*> chosen{out.stopped.begin(),
                                          out.stopped.end()};
    victims own;
    for (auto& [worker, here] : sites_)
      for (auto* y : here.staying)
        if (y->key.task.product == x.product && yields(*y, x, out.freed)
            && !chosen.contains(y))
          own.push_back(y);
    std::ranges::sort(own, {}, [&](const movable* y) {
      return std::pair{cost_of(y, x, out.freed), y};
    });
    while (auto cap = cap_for(x, out.freed)) {
      auto next = std::ranges::find_if(
        own, [&](const movable* y) { return y->size[*cap] > 0; });
      if (next == own.end())
        return false;
      out.stop(*next);
      own.erase(next);
    }
    return true;
  }

  const share_book& shares_;
  const capacity_finder& free_capacity_;
  std::map<worker_key, site> sites_;
  holdings held_;
};

} // namespace

std::vector<planned_preemption>
choose_preemptions(std::vector<unmet_demand> needs,
                   const std::vector<movable>& attempts,
                   const share_book& shares,
                   const capacity_finder& free_capacity) {
  preemption_planner planner{attempts, shares, free_capacity};
  std::vector<planned_preemption> out;
  for (auto i = 0; i < max_planned_tasks && !needs.empty(); ++i) {
    auto next = std::ranges::min_element(needs, {}, [&](auto& x) {
      return std::pair{
        planner.fair_share_level_of(x.product, shares.contended_in(x.size)),
        -int64_t{x.priority}};
    });
    auto room = planner.place(*next);
    if (!room || next->count-- <= 1)
      needs.erase(next);
    if (room)
      out.push_back(std::move(*room));
  }
  return out;
}

} // namespace coppice
