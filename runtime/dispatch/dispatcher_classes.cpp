// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that learns and forgets classes of tasks.

#include "runtime/dispatch/dispatcher.hpp"
#include "runtime/spec/class_labels.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/private_queue.hpp"

#include <algorithm>

namespace coppice {

void dispatcher::define_class(uint32_t task_class, const std::string& kind,
                              const std::vector<std::string>& labels,
                              resources size,
                              const std::vector<pool_limit>& pools,
                              uint32_t nodes, uint32_t owner) {
  if (!known_class(task_class))
    classes_[task_class]
      = {&shape_of(kind, labels, size, nodes, std::nullopt), pools, owner};
}

dispatcher::task_shape&
dispatcher::shape_of(const std::string& kind,
                     const std::vector<std::string>& labels, resources size,
                     uint32_t nodes, const std::optional<std::string>& group) {
  size.slots = std::max(size.slots, 1u);
  nodes = std::max(nodes, 1u);
  auto [i, added] = shapes_.try_emplace({kind, labels, size, nodes, group});
  auto& x = i->second;
  if (!added)
    return x;
  x.number = ++last_shape_number_;
  x.kind = kind;
  x.size = size;
  x.nodes = nodes;
  x.is_foreign = group.has_value();
  has_large_shapes_ |= !x.is_plain();
  // Clusters without such classes do not pay for these orders.
  if (auto n = static_cast<size_t>(size.scarcest()) + 1; n > orders_) {
    orders_ = n;
    for (auto& [key, worker] : workers_)
      relist(worker);
  }
  x.labels = labels;
  x.is_private_queue = has_queue_label(labels);
  x.is_preemptible = std::ranges::count(labels, preempts_label) > 0;
  for (auto& label : labels) {
    if (auto rule = parse_class_rule(label); rule)
      x.rules.push_back(std::move(rule.value()));
    else
      x.bad_rule = label.empty() ? "''" : label;
  }
  for (auto& [key, what] : profiles_)
    if (x.matches(what.kinds, what.labels))
      x.matching.insert(&what);
  for (auto& label : labels)
    if (label.starts_with(node_label_prefix)
        || label.starts_with(other_node_prefix))
      label_with_node_name(label.substr(label.find('=') + 1));
  return x;
}

void dispatcher::forget_classes(std::set<uint32_t> used) {
  for (auto& [id, x] : flights_)
    used.insert(x.queue->task_class);
  for (auto& [number, x] : reservations_)
    used.insert(x.task.queue->task_class);
  for (auto& [number, x] : classes_)
    if (x.claims > 0)
      used.insert(number);
  for (auto& [group, x] : other_shards_) {
    for (auto& item : x.demand.items())
      used.insert(item.task_class());
    std::erase_if(x.classes, [&](auto& y) { return !used.contains(y.second); });
  }
  if (std::erase_if(classes_, [&](auto& x) { return !used.contains(x.first); })
      == 0)
    return;
  line_.keep_only(used);
  forget_shapes();
}

void dispatcher::forget_shapes() {
  std::set<const task_shape*> used;
  for (auto& [number, x] : classes_)
    used.insert(x.shape);
  auto is_unused = [&](const task_shape* x) { return !used.contains(x); };
  for (auto& [key, x] : workers_)
    if (is_unused(x.preempted_for))
      x.preempted_for = nullptr;
  for (auto& [key, x] : profiles_)
    for (auto& sleepers : x.sleepers)
      std::erase_if(sleepers, [&](auto& y) { return is_unused(y.second); });
  std::erase_if(wakeups_.unrunnable, is_unused);
  line_.wake_shapes();
  std::erase_if(shapes_, [&](auto& x) { return is_unused(&x.second); });
}

bool dispatcher::has_task_for(queue_reader& queue,
                              const std::vector<std::string>& kinds,
                              const std::vector<std::string>& labels) {
  auto has_task = [&](const task_queue* x) {
    auto after = x->after;
    return next_waiting(queue, *x, after).has_value();
  };
  return std::ranges::any_of(shapes_, [&](auto& entry) {
    auto& x = entry.second;
    return !x.is_foreign && x.matches(kinds, labels)
           && (std::ranges::any_of(x.unrunnable, has_task)
               || std::ranges::any_of(x.lanes, [&](auto& y) {
                    return std::ranges::any_of(y.second->queues, has_task);
                  }));
  });
}

} // namespace coppice
