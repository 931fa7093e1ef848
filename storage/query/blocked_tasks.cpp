// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/blocked_tasks.hpp"

#include "runtime/task/task_state.hpp"
#include "storage/rows/dependency_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <map>

namespace coppice {

namespace {

constexpr size_t max_checked_dependencies = 20'000;

constexpr auto parents_text
  = "idle tasks that have submitted other tasks, and probably wait for them";

proto::Concern& note_on_task(const std::string& id, const std::string& text,
                             proto::CountsReply& out) {
  auto& x = *out.add_concerns();
  x.set_weight(proto::Concern::NOTICE);
  x.set_text("task " + id + " cannot start: " + text);
  x.set_hint("coppice explain " + id);
  x.set_about("/v1/tasks/" + id);
  return x;
}

void note_on_task(const table_view& view, const task_id& id,
                  const std::string& text, proto::CountsReply& out) {
  auto product = get_product(view, id.product);
  note_on_task(to_string(id), text, out)
    .set_product(product ? product->name() : "");
}

} // namespace

void note_unmet_dependencies(const table_view& view, proto::CountsReply& out) {
  std::map<uint32_t, std::pair<dependency_edge, size_t>> by_product;
  task_id last;
  auto is_over = false;
  // The end of a task removes the dependencies that it meets.
  for (auto& x : get_all_dependencies(view, max_checked_dependencies)) {
    if (std::exchange(last, x.awaited) != x.awaited) {
      auto row = get_task(view, x.awaited);
      is_over = !row || (has_ended(row->state()) && !is_due_again(*row));
    }
    if (auto row = is_over ? get_task(view, x.waiting) : std::nullopt;
        row && !has_ended(row->state()))
      ++by_product.try_emplace(x.waiting.product, x, 0).first->second.second;
  }
  for (auto& [product, found] : by_product) {
    auto& [x, n] = found;
    note_on_task(
      view, x.waiting,
      "its dependency on " + to_string(x.awaited) + " cannot be met"
        + (n > 1 ? ", like " + std::to_string(n - 1) + " more of its product"
                 : ""),
      out);
  }
}

void note_pools_of_parents(const table_view& view,
                           const std::vector<attempt_key>& parents,
                           proto::CountsReply& out) {
  auto pools_of = [&](uint32_t task_class) {
    return get_class(view, task_class).value_or(proto::ClassRow{}).pools();
  };
  std::map<std::pair<uint32_t, std::string>, uint32_t> held;
  for (auto& key : parents)
    if (auto row = get_task(view, key.task))
      for (auto& pool : pools_of(row->task_class()))
        ++held[{key.task.product, pool.name()}];
  if (held.empty())
    return;
  for (auto& queue : get_queues(view))
    for (auto& pool : pools_of(queue.task_class))
      if (auto i = held.find({queue.product, pool.name()});
          i != held.end() && i->second >= pool.places()) {
        held.erase(i);
        for (auto& first : get_queued(view, queue, 1))
          note_on_task(
            view, first.id,
            "the pool '" + pool.name() + "' is filled by " + parents_text, out);
      }
}

void note_only_parents(proto::CountsReply& out) {
  uint64_t running = 0;
  for (auto& x : out.items())
    running += x.running();
  auto child = std::ranges::find_if(out.items(), [](auto& x) {
    return std::cmp_greater(x.first_size(), x.stuck());
  });
  if (running == 0 || running > out.parents() || child == out.items().end())
    return;
  auto& id = *child->first().rbegin();
  if (std::ranges::count(out.concerns(), "/v1/tasks/" + id,
                         &proto::Concern::about)
      == 0)
    note_on_task(id, std::string{"all that run are "} + parents_text, out)
      .set_product(child->product());
}

void name_products(const table_view& view, proto::CountsReply& out) {
  for (auto& x : *out.mutable_concerns())
    if (auto id = parse_task_id(x.about().substr(x.about().rfind('/') + 1)))
      if (auto product = get_product(view, id.value().product))
        x.set_product(product->name());
}

} // namespace coppice
