// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/move_plan.hpp"

#include <algorithm>
#include <map>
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

  /// Plans capacity for one task, on the worker where preemption costs least.
  std::optional<planned_preemption> place(const unmet_demand& x) {
    const worker_key* where = nullptr;
    victims best;
    for (auto& [worker, here] : sites_) {
      auto room = free_capacity_(x, worker);
      auto found = room ? victims_for(x, here, *room) : std::nullopt;
      if (found && (!where || is_cheaper(*found, best))) {
        where = &worker;
        best = std::move(*found);
      }
    }
    if (!where)
      return std::nullopt;
    planned_preemption out{x.product, x.task_class, *where, {}};
    for (auto* y : best) {
      out.moves.push_back(y->key);
      remove(*y);
    }
    sites_[*where].taken += x.size;
    held(x.product) += x.size;
    return out;
  }

private:
  using victims = std::vector<const movable*>;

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

  std::tuple<bool, double, int, int64_t> cost_of(const movable* x) {
    return {x->idle_in_pool.empty(),
            -fair_share_level_of(x->key.task.product, x->size), x->priority,
            x->lost_work_ms};
  }

  bool is_cheaper(const victims& x, const victims& y) {
    return x.size() != y.size() || x.empty() ? x.size() < y.size()
                                             : cost_of(x[0]) < cost_of(y[0]);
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
             > shares_.level_with(x.product, held(x.product) + x.size,
                                  both + shares_.contended_in(x.size))
           || (held(x.product).slots == 0 && !x.is_preemptible);
  }

  std::optional<victims> victims_for(const unmet_demand& x, const site& here,
                                     resources room) {
    room = (room + here.freed).less(here.taken);
    holdings freed;
    for (victims out;;) {
      auto cap = exceeded_cap(shares_.limits_of(x.product),
                              held(x.product).less(freed[x.product]), x.size);
      if (!cap && room.covers(x.size))
        return out;
      auto lacking = cap.value_or(x.size.less(room).scarcest());
      const movable* next = nullptr;
      for (auto* y : here.staying)
        if (y->size[lacking] > 0 && (!cap || y->key.task.product == x.product)
            && yields(*y, x, freed) && (!next || cost_of(y) < cost_of(next))
            && std::ranges::count(out, y) == 0)
          next = y;
      if (!next)
        return std::nullopt;
      out.push_back(next);
      room += next->size;
      freed[next->key.task.product] += next->size;
    }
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
