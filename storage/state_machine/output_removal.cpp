// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The command that frees the outputs of tasks.

#include "storage/rows/file_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/tables/formats.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

namespace coppice::state_machine {

namespace {

using task_chain = std::vector<std::pair<task_id, proto::TaskRow>>;

/// Returns a task and the jobs and runs that contain it, the outermost last.
task_chain chain_of(const table_view& view, task_id id) {
  task_chain out;
  for (auto row = get_task(view, id); row;) {
    out.emplace_back(id, *row);
    row = get_parent(view, id, out.back().second);
    id = job_of(id, out.back().second);
  }
  return out;
}

/// Removes the outputs of *producers* from the inputs of a run's jobs, whose
/// references would otherwise keep the files stored.
void drop_inputs_from(table_view& view, const task_id& run,
                      const std::set<std::string>& producers) {
  auto row = get_task(view, run);
  auto jobs = row ? parts_of(run, *row) : id_range{};
  for (uint32_t i = 0; i < jobs.count; ++i) {
    if (get_task_files(view, jobs.at(i)).inputs().empty())
      continue;
    auto spec = spec_reader{}.read(view, jobs.at(i));
    if (!spec)
      continue;
    change_task_files(view, jobs.at(i), [&](auto& files) {
      auto& trees = *files.mutable_inputs();
      for (auto& input : spec->exec().files().inputs())
        if (producers.contains(input.job_id()))
          trees.erase(std::remove(trees.begin(), trees.end(), input.tree()),
                      trees.end());
    });
  }
}

/// The warning of a job lasts until that job starts from scratch.
void warn_of_removal(context ctx, const task_id& job) {
  auto row = load_task(ctx, job);
  if (!row || row->state() != proto::SUCCEEDED)
    return;
  const std::string text = row->has_job() ? "outputs of its parts were removed"
                                          : "its outputs were removed";
  if (!row->warning().starts_with(text))
    row->set_warning(text
                     + (row->warning().empty() ? "" : "; " + row->warning()));
  store_task(ctx, job, *row);
}

} // namespace

void apply_remove_outputs(context ctx,
                          const proto::RemoveOutputsRequest& command,
                          proto::FilesOutcome& outcome) {
  auto id = parse_task_id(command.id());
  auto above = id ? chain_of(ctx.view, id.value()) : task_chain{};
  if (above.empty())
    return set_error(*outcome.mutable_error(), ec::not_found,
                     "there is no task " + command.id());
  if (auto& [whole, row] = above.back(); !has_ended(row.state()))
    return set_error(*outcome.mutable_error(), ec::conflict,
                     to_string(whole)
                       + " has not ended, and may still need these outputs");
  // For each run, the jobs whose outputs are removed.
  std::map<task_id, std::set<std::string>> producers;
  for (auto& text : command.tasks()) {
    auto task = parse_task_id(text);
    auto chain = task ? chain_of(ctx.view, task.value()) : task_chain{};
    if (std::ranges::count(chain, id.value(), &task_chain::value_type::first)
          == 0
        || !get_task_files(ctx.view, task.value()).has_outputs())
      continue;
    change_task_files(ctx.view, task.value(), [](auto& files) {
      files.clear_outputs();
      files.clear_checkpoint_discarded();
      files.set_outputs_removed(true);
    });
    for (auto& [part, row] : chain)
      if (row.in_run())
        producers[job_of(part, row)].insert(to_string(part));
  }
  for (auto& [run, jobs] : producers) {
    drop_inputs_from(ctx.view, run, jobs);
    if (get_format(ctx.view) >= lasting_changes_format)
      for (auto& job : jobs)
        warn_of_removal(ctx, parse_task_id(job).value());
  }
}

} // namespace coppice::state_machine
