// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/keyed_runs.hpp"

#include "runtime/backfill/run_summary.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/state_machine/state_machine.hpp"

#include <utility>

namespace coppice {

namespace {

proto::KeyedRuns::Item read_keyed_run(const table_view& view,
                                      std::string_view key, const task_id& id) {
  proto::KeyedRuns::Item out;
  out.set_key(std::string{key});
  out.set_id(to_string(id));
  auto row = get_task(view, id);
  out.set_forgotten(!row);
  if (auto spec = row ? spec_reader{}.read(view, id) : std::nullopt)
    *out.mutable_summary() = summarize_run(*spec, row->state());
  else if (auto kept = get_run_summary(view, id.product, key))
    *out.mutable_summary() = std::move(*kept);
  return out;
}

} // namespace

proto::KeyedRuns
list_keyed_runs(const table_view& view, const std::string& product,
                const proto::KeyRange& keys, batch_limit limit) {
  proto::KeyedRuns out;
  auto number = find_product(view, product);
  if (!number || keys.first().size() > state_machine::max_key_bytes)
    return out;
  batch_size size;
  for_each_key(view, *number, keys.first(), "", [&](auto key, auto& id) {
    if (key >= keys.end())
      return false;
    if (size.has_reached(limit)) {
      out.set_next(std::string{key});
      return false;
    }
    auto& run = *out.add_runs() = read_keyed_run(view, key, id);
    size += {1, run.ByteSizeLong() + get_spec(view, id).value_or("").size()};
    return true;
  });
  return out;
}

} // namespace coppice
