// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/foreign_runs.hpp"

#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace coppice {

namespace {

std::vector<run_places::limit> limits_on(const proto::LimitedRun& x) {
  return run_places::limits_of(x.trigger(), {x.flow(), x.runs()});
}

} // namespace

bool has_moved(const table_view& view, const task_id& run) {
  if (run.binding > 1)
    return true;
  auto product = get_product(view, run.product);
  return product && product->sealed() > 0;
}

// -- modifiers ----------------------------------------------------------------

void foreign_runs::ask_for(const task_id& run) {
  auto& own = products_[run.product];
  own.waiting.insert(run);
  own.due_binding = run.binding;
}

void foreign_runs::poll(const task_id& run) {
  if (has_any(run.product) || is_asking(run))
    products_.at(run.product).due_binding = run.binding;
}

void foreign_runs::withdraw(const task_id& run) {
  if (auto own = products_.find(run.product); own != products_.end()) {
    own->second.waiting.erase(run);
    own->second.asked.erase(run);
  }
}

std::vector<foreign_runs::query>
foreign_runs::take_queries(const table_view& view) {
  std::vector<query> out;
  for (auto& [number, own] : products_) {
    auto binding = own.is_open ? 0 : std::exchange(own.due_binding, 0);
    auto product = binding == 0 ? std::nullopt : get_product(view, number);
    if (!product)
      continue;
    own.is_open = true;
    own.asked = std::exchange(own.waiting, {});
    auto& list = *out.emplace_back(query{number, {}}).request.mutable_list();
    list.set_product(product->name());
    list.set_limited_beside(binding);
  }
  return out;
}

foreign_runs::update
foreign_runs::answered(const table_view& view, uint32_t product,
                       const proto::Reply& reply, run_places& places) {
  auto& own = products_[product];
  own.is_open = false;
  if (reply.has_error()) {
    own.waiting.merge(std::exchange(own.asked, {}));
    own.due_binding = 0; // `poll` repeats the query.
    return {};
  }
  update out{std::exchange(own.asked, {}), {}};
  for (auto& [id, run] : std::exchange(own.runs, {}))
    for (auto& limit : limits_on(run)) {
      places.leave(limit, id);
      out.limits.push_back(limit);
    }
  for (const auto& run : reply.list().limited_runs()) {
    auto id = parse_task_id(run.id());
    // The product may have been bound to this shard more than once.
    if (!id || get_task(view, id.value()))
      continue;
    own.runs[id.value()] = run;
    for (auto& limit : limits_on(run))
      if (run.queued())
        places.enqueue_run(limit, id.value());
      else
        places.take(limit, id.value());
  }
  if (own.runs.empty() && own.waiting.empty())
    products_.erase(product);
  return out;
}

// -- properties ---------------------------------------------------------------

bool foreign_runs::has_query() const {
  return std::ranges::any_of(products_, [](auto& x) {
    return x.second.due_binding != 0 && !x.second.is_open;
  });
}

bool foreign_runs::is_asking(const task_id& run) const {
  auto own = products_.find(run.product);
  return own != products_.end()
         && (own->second.waiting.contains(run)
             || own->second.asked.contains(run));
}

bool foreign_runs::has_any(uint32_t product) const {
  auto own = products_.find(product);
  return own != products_.end() && !own->second.runs.empty();
}

bool foreign_runs::is_uncancelled(const task_id& run) const {
  auto own = products_.find(run.product);
  if (own == products_.end())
    return false;
  auto found = own->second.runs.find(run);
  return found != own->second.runs.end() && !found->second.cancel_requested();
}

} // namespace coppice
