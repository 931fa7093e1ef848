// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The command that frees the outputs of tasks.

#include "storage/old_formats.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/work_rows.hpp"
#include "storage/state_machine/commands.hpp"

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

/// What a command removes in one run.
struct removed_outputs {
  std::set<std::string> jobs;
  /// The trees of pieces that have had turns, by the numbers of these pieces.
  std::multimap<uint64_t, std::string> pieces;
};

void drop_input_tree(proto::TaskFilesRow& files, const std::string& tree) {
  auto& trees = *files.mutable_inputs();
  trees.erase(std::remove(trees.begin(), trees.end(), tree), trees.end());
}

/// Removes outputs from the inputs of the pieces of *job* that follow theirs.
void drop_source_trees(table_view& view, const task_id& job,
                       const removed_outputs& removed) {
  auto row = removed.pieces.empty() ? std::nullopt : get_task(view, job);
  if (!row || !row->job().has_turns())
    return;
  for (auto& x : removed.pieces)
    if (x.first < row->job().pieces())
      change_task_files(view, parts_of(job, *row).at(x.first),
                        [&](auto& files) { drop_input_tree(files, x.second); });
}

/// Removes outputs from the inputs of a run's jobs and pieces, whose references
/// would otherwise keep the files stored.
void drop_inputs_from(table_view& view, const task_id& run,
                      const removed_outputs& removed) {
  auto row = get_task(view, run);
  auto jobs = row ? parts_of(run, *row) : id_range{};
  for (uint32_t i = 0; i < jobs.count; ++i) {
    drop_source_trees(view, jobs.at(i), removed);
    if (get_task_files(view, jobs.at(i)).inputs().empty())
      continue;
    auto spec = spec_reader{}.read(view, jobs.at(i));
    if (!spec)
      continue;
    change_task_files(view, jobs.at(i), [&](auto& files) {
      for (auto& input : spec->exec().files().inputs())
        if (removed.jobs.contains(input.job_id()))
          drop_input_tree(files, input.tree());
    });
  }
}

void clear_task_outputs(table_view& view, const task_id& id) {
  erase_reusable(view, id);
  change_task_files(view, id, [](auto& files) {
    files.clear_outputs();
    files.clear_checkpoint_discarded();
    files.set_outputs_removed(true);
  });
}

/// Removes the outputs that no query lists, but that could still be reused:
/// those of former pieces, and of the work in a job that was skipped.
void remove_hidden_outputs(table_view& view, const task_id& id,
                           bool is_hidden) {
  auto row = get_task(view, id);
  if (!row)
    return;
  is_hidden = is_hidden || row->state() == proto::SKIPPED;
  if (is_hidden && row->has_work()) {
    if (get_task_files(view, id).has_outputs())
      clear_task_outputs(view, id);
    // A checkpoint needs the inputs that it began with.
    if (is_piece(*row) && row->state() == proto::SUCCEEDED)
      change_task_files(view, id, [](auto& files) { files.clear_inputs(); });
  }
  if (is_piece(*row))
    return;
  for (auto& former : get_former_pieces(view, id))
    for (uint32_t i = 0; i < former.count; ++i)
      remove_hidden_outputs(view, former.at(i), true);
  if (auto parts = parts_of(id, *row);
      row->job().flow() || (is_hidden && row->job().has_turns()))
    for (uint32_t i = 0; i < parts.count; ++i)
      remove_hidden_outputs(view, parts.at(i), is_hidden);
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
  std::map<task_id, removed_outputs> by_run;
  for (auto& text : command.tasks()) {
    auto task = parse_task_id(text);
    auto chain = task ? chain_of(ctx.view, task.value()) : task_chain{};
    if (std::ranges::count(chain, id.value(), &task_chain::value_type::first)
          == 0
        || !get_task_files(ctx.view, task.value()).has_outputs())
      continue;
    if (auto& row = chain.front().second;
        is_piece(row) && row.has_work() && chain.size() > 1) {
      auto& [job, of_job] = chain[1];
      by_run[job_of(job, of_job)].pieces.emplace(
        task.value().sequence - parts_of(job, of_job).first.sequence,
        get_task_files(ctx.view, task.value()).outputs().id());
    }
    clear_task_outputs(ctx.view, task.value());
    for (auto& [part, row] : chain)
      if (row.in_run())
        by_run[job_of(part, row)].jobs.insert(to_string(part));
  }
  if (std::ranges::count(command.tasks(), command.id()) > 0)
    remove_hidden_outputs(ctx.view, id.value(), false);
  for (auto& [run, removed] : by_run) {
    drop_inputs_from(ctx.view, run, removed);
    if (get_format(ctx.view) >= lasting_changes_format)
      for (auto& job : removed.jobs)
        warn_of_removal(ctx, parse_task_id(job).value());
  }
}

} // namespace coppice::state_machine
