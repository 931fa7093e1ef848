// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the JOB_SCHEDULER that keeps the classes of its tasks in memory.

#include "actors/tasks/job_scheduler.hpp"
#include "runtime/os/log.hpp"
#include "runtime/spec/class_labels.hpp"
#include "runtime/spec/label_rules.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

namespace {

/// Far shorter than the time for which the tables keep an unused class, so that
/// the numbers in memory are valid.
constexpr auto class_review_interval = std::chrono::minutes{1};

} // namespace

void job_scheduler_state::learn_class(uint32_t number) {
  if (queue.known_class(number))
    return;
  auto loaded = store->read(
    [&](const table_view& view, uint64_t) { load_class(view, number); });
  if (loaded)
    return;
  // Its tasks would wait for ever; the next start reads all queues again.
  log::error("{} cannot read a class of tasks: {}", options.group,
             to_string(loaded.error()));
  self->quit(caf::make_error(caf::sec::runtime_error));
}

bool job_scheduler_state::load_class(const table_view& view, uint32_t number) {
  if (queue.known_class(number))
    return true;
  auto row = get_class(view, number);
  if (!row)
    return false;
  class_needs needs{row->kind(),
                    {row->labels().begin(), row->labels().end()},
                    {std::max(row->weight(), 1u), row->ram_mib(), row->gpus(),
                     row->milli_gpus()}};
  for (auto& pool : row->pools())
    needs.pools.push_back({pool.name(), pool.places()});
  needs.nodes = row->nodes();
  needs.owner_key = row->owner_key();
  add_class(number, needs);
  return true;
}

void job_scheduler_state::add_class(uint32_t number, const class_needs& needs) {
  if (queue.known_class(number))
    return;
  classes.insert_or_assign(needs, number);
  auto rules = unpack_class_labels(needs.labels);
  queue.define_class(number, needs.kind, rules, needs.size, needs.pools,
                     needs.nodes, needs.owner_key);
  if (queue.is_preemptible(number))
    preemptible.classes.emplace(number, needs.size);
}

uint32_t job_scheduler_state::class_with(const class_needs& needs) {
  if (auto known = classes.find(needs); known != classes.end())
    return known->second;
  proto::ClassRow row;
  row.set_kind(needs.kind);
  row.mutable_labels()->Add(needs.labels.begin(), needs.labels.end());
  row.set_weight(needs.size.slots);
  row.set_ram_mib(needs.size.ram_mib);
  row.set_gpus(needs.size.whole_gpus());
  row.set_milli_gpus(needs.size.gpu_part());
  row.set_owner_key(needs.owner_key);
  row.set_nodes(needs.nodes);
  auto found = store->read(
    [&](const table_view& view, uint64_t) { return find_class(view, row); });
  // The task then passes through the queue.
  if (!found || !found.value())
    return 0;
  add_class(*found.value(), needs);
  return *found.value();
}

void job_scheduler_state::load_used_classes(const table_view& view) {
  classes_reviewed_at = self->clock().now();
  std::set<uint32_t> used;
  for (auto& x : get_queues(view))
    used.insert(x.task_class);
  for (auto& x : get_all_live(view))
    if (auto row = get_task(view, x.id))
      used.insert(row->task_class());
  if (view.failure())
    return;
  for (auto number : used)
    load_class(view, number);
  queue.forget_classes(std::move(used));
  std::erase_if(classes,
                [this](auto& x) { return !queue.known_class(x.second); });
  std::erase_if(preemptible.classes,
                [this](auto& x) { return !queue.known_class(x.first); });
}

void job_scheduler_state::review_classes() {
  if (self->clock().now() - classes_reviewed_at < class_review_interval)
    return;
  auto read = store->read(
    [this](const table_view& view, uint64_t) { load_used_classes(view); });
  if (!read)
    log::error("{} cannot read which classes of tasks are in use: {}",
               options.group, to_string(read.error()));
}

} // namespace coppice
