// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that preempts attempts.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// How long capacity freed by preemption stays protected, unless the next plan
/// renews the protection.
constexpr auto preemption_plan_lifetime = std::chrono::seconds{3};

} // namespace

std::vector<attempt_key>
dispatcher::make_room(queue_reader& queue,
                      const std::vector<movable>& attempts) {
  auto all = demand(queue);
  for (auto& [group, shard] : other_shards_)
    all.MergeFrom(shard.demand);
  std::vector<unmet_demand> needs;
  for (auto& item : all.items()) {
    auto& x = classes_.at(item.task_class());
    auto starts
      = best_worker(x, false) && shares_.allows(item.product(), x.size);
    if (!starts && !x.matching.empty())
      needs.push_back({item.product(), item.task_class(), x.size,
                       item.priority(), item.count(),
                       std::ranges::count(x.labels, preempts_label) > 0});
  }
  auto free_capacity =
    [this](uint32_t number, const worker_key& key) -> std::optional<resources> {
    auto& x = classes_.at(number);
    auto i = workers_.find(key);
    if (i == workers_.end() || !may_reserve_on(x, i->second))
      return std::nullopt;
    auto& w = i->second;
    if (x.is_foreign() && now_ < w.left.lapsed_until)
      return std::nullopt;
    // Ignore reservations: any of another shard may belong to this very class.
    if (x.is_foreign() && !x.size.is_plain())
      return w.offered.less(w.reserved).idle;
    return w.room_for(x.saved.number).idle;
  };
  std::vector<attempt_key> out;
  for (auto& x :
       choose_preemptions(std::move(needs), attempts, shares_, free_capacity)) {
    auto leaves = [&](auto& y) { return y.is_leaving && y.worker == x.worker; };
    if (x.moves.empty() && std::ranges::none_of(attempts, leaves))
      continue;
    auto& wanted = classes_.at(x.task_class);
    protect(wanted, workers_.at(x.worker));
    auto& clearing = clearings_.emplace_back();
    clearing.set_node(x.worker.node);
    clearing.set_incarnation(x.worker.incarnation);
    clearing.set_product(x.product);
    *clearing.mutable_size() = to_room(wanted.size);
    for (auto& key : x.moves)
      if (key.task.product != x.product) {
        // The preempted product must not take the freed capacity back.
        shares_.count_served(key.task.product);
        promotions_.reset(key.task.product);
      }
    out.insert(out.end(), x.moves.begin(), x.moves.end());
  }
  return out;
}

void dispatcher::protect(const class_state& wanted, worker_state& worker) {
  if (is_preempted_for_other(wanted, worker))
    return;
  for (auto [number, other] : std::map{reserving_classes_})
    if (other != &wanted && other->saved.on == &worker)
      end_reservation(*other);
  // A large task may need several attempts to stop, which end one by one.
  worker.preempted_for = wanted.size.is_plain() ? nullptr : &wanted;
  worker.rests_until = now_ + preemption_plan_lifetime;
}

void dispatcher::protect(const proto::Demand::Clearing& x) {
  auto worker = workers_.find({x.node(), x.incarnation()});
  auto i = ready_.lower_bound({x.product(), 0});
  for (;
       worker != workers_.end() && i != ready_.end() && i->first == x.product();
       ++i)
    if (auto& y = classes_.at(i->second);
        y.size == from_room(x.size()) && may_reserve_on(y, worker->second))
      return protect(y, worker->second);
}

bool dispatcher::is_preempted_for_other(const class_state& x,
                                        const worker_state& worker) const {
  return now_ < worker.rests_until && worker.preempted_for
         && worker.preempted_for != &x && !worker.preempted_for->ready.empty();
}

} // namespace coppice
