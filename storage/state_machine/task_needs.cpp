// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Updates the rows of tasks after their spec has changed.

#include "runtime/spec/gang_spec.hpp"
#include "runtime/spec/pool_rule.hpp"
#include "runtime/spec/private_env.hpp"
#include "runtime/spec/retry_default.hpp"
#include "runtime/text/message_text.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>
#include <utility>

namespace coppice::state_machine {

namespace {

/// Keeps the memory that a task has grown to, as far as its new spec allows.
void update_memory(context ctx, const task_id& id, proto::TaskRow& row,
                   const proto::TaskNeeds& x) {
  auto ram = std::min(row.ram_bytes(), x.ram_max_bytes());
  row.clear_ram_bytes();
  if (ram > x.ram_bytes())
    set_grown_ram(ctx, id, row, ram);
  auto memory = x.memory_max_bytes() > 0
                  ? std::min(row.memory_bytes(), x.memory_max_bytes())
                  : row.memory_bytes();
  row.set_memory_bytes(x.memory_bytes() > 0 ? std::max(memory, x.memory_bytes())
                                            : 0);
}

/// Makes the pieces that have not succeeded follow the spec of their job again.
void drop_own_specs(context ctx, const id_range& pieces) {
  for (auto& id : get_listed(ctx.view, task_list::changed_pieces, pieces)) {
    auto row = get_task(ctx.view, id);
    if (!row || row->state() == proto::SUCCEEDED)
      continue;
    drop_own_spec(ctx, id, *row);
    put_task(ctx.view, id, *row);
  }
}

bool has_same_outputs(std::string_view a, std::string_view b) {
  proto::TaskSpec x;
  proto::TaskSpec y;
  return parse_message(x, a) && parse_message(y, b)
         && std::ranges::equal(x.exec().files().outputs(),
                               y.exec().files().outputs());
}

bool is_same_but_for_priority(std::string_view a, std::string_view b) {
  proto::TaskSpec x;
  proto::TaskSpec y;
  if (!parse_message(x, a) || !parse_message(y, b))
    return false;
  y.set_priority(x.priority());
  return equals_across_defaults(std::move(x), std::move(y));
}

} // namespace

bool has_sane_class(const proto::SubmitCommand::Item& x) {
  auto is_label = [](auto& y) { return y.size() <= max_label_bytes; };
  auto is_pool = [](auto& y) {
    return !y.name().empty() && y.name().size() <= max_pool_bytes;
  };
  return x.kind().size() <= max_kind_bytes
         && x.labels_size() <= static_cast<int>(max_labels)
         && std::ranges::all_of(x.labels(), is_label)
         && x.spec().size() <= max_spec_bytes && x.not_before_ms() >= 0
         && x.not_before_ms() <= max_time_ms && x.priority() <= max_priority
         && x.priority() >= -max_priority && x.pools_size() <= max_pools
         && x.nodes() <= max_gang_nodes && x.milli_gpus() < whole_gpu
         && std::ranges::all_of(x.pools(), is_pool);
}

proto::ClassRow class_needed_by(const proto::SubmitCommand::Item& x) {
  proto::ClassRow out;
  out.set_kind(x.kind());
  out.set_weight(x.weight());
  out.set_ram_mib(x.ram_mib());
  out.set_gpus(x.gpus());
  out.set_milli_gpus(x.milli_gpus());
  out.set_owner_key(x.owner_key());
  out.set_nodes(x.nodes());
  *out.mutable_labels() = x.labels();
  *out.mutable_pools() = x.pools();
  return out;
}

bool is_same_spec(std::string_view a, std::string_view b) {
  // Protobuf writes the entries of a map in any order.
  proto::TaskSpec x;
  proto::TaskSpec y;
  if (a == b)
    return true;
  if (!parse_message(x, a) || !parse_message(y, b))
    return false;
  // An idempotency key still finds its task after a restore.
  if (has_omitted_values(x))
    y = hide_private_env(std::move(y));
  return equals_across_defaults(std::move(x), std::move(y));
}

proto::TaskNeeds needs_of(context ctx, const proto::SubmitCommand::Item& x) {
  proto::TaskNeeds out;
  out.set_task_class(intern_class(ctx.view, class_needed_by(x)));
  out.set_priority(x.priority());
  out.set_memory_bytes(x.memory_bytes());
  if (proto::TaskSpec spec; parse_message(spec, x.spec())) {
    out.set_ram_bytes(spec.exec().resources().ram_bytes());
    out.set_ram_max_bytes(spec.exec().resources().ram_max_bytes());
    out.set_memory_max_bytes(spec.exec().limits().memory_max_bytes());
  }
  return out;
}

void outdate_attempts(context ctx, proto::TaskRow& row) {
  if (get_format(ctx.view) < lasting_changes_format)
    return;
  if (row.has_job())
    row.set_restart_revision(row.spec_revision() + 1);
  else
    row.set_outdated_until(row.attempt());
}

void inherit_outdated(const proto::TaskRow* job, proto::TaskRow& piece) {
  if (job && piece.spec_revision() < job->restart_revision())
    piece.set_outdated_until(piece.attempt());
}

void update_needs(context ctx, const task_id& id, proto::TaskRow& row) {
  auto* job
    = is_piece(row) && !row.has_own_spec() ? find_whole(ctx, id, row) : nullptr;
  if (!has_newer_spec(row, job))
    return;
  auto needs = get_change(ctx.view, job ? job_of(id, row) : id).needs();
  auto task_class = get_class(ctx.view, needs.task_class());
  if (!task_class)
    return;
  end_node_rule(ctx, id, row);
  inherit_outdated(job, row);
  if (job)
    row.set_spec_revision(job->spec_revision());
  row.clear_is_outdated();
  row.set_priority(needs.priority());
  row.set_task_class(needs.task_class());
  row.set_pooled(task_class->pools_size() > 0);
  set_nodes(row, task_class->nodes());
  if (!row.pooled())
    erase_listed(ctx.view, task_list::pooled, id);
  update_memory(ctx, id, row, needs);
}

void drop_own_spec(context ctx, const task_id& id, proto::TaskRow& row) {
  erase_spec(ctx.view, id);
  erase_listed(ctx.view, task_list::changed_pieces, id);
  row.clear_has_own_spec();
  row.clear_is_outdated();
}

void add_input_trees(
  context ctx, const task_id& id,
  const google::protobuf::RepeatedPtrField<std::string>& xs) {
  if (xs.empty())
    return;
  change_task_files(ctx.view, id, [&](auto& row) {
    for (auto& tree : xs)
      if (std::ranges::count(row.inputs(), tree) == 0)
        row.add_inputs(tree);
  });
}

void continue_with_spec(context ctx, const task_id& id, proto::TaskRow& row,
                        const proto::SubmitCommand::Item& x) {
  // A checkpoint is compared with the inputs that it began with.
  add_input_trees(ctx, id, x.trees());
  if (auto old = get_spec(ctx.view, id);
      old && !x.has_jobs() && !is_same_spec(*old, x.spec())) {
    auto changed = get_change(ctx.view, id);
    if (!has_same_outputs(*old, x.spec()))
      changed.set_has_other_outputs(true);
    *changed.mutable_needs() = needs_of(ctx, x);
    note_renamed_files(ctx, id, x.spec(), changed);
    put_change(ctx.view, id, changed);
    // A new priority may come from the run, and does not correct the job.
    auto is_correction = get_format(ctx.view) < kept_changes_format
                         || !is_same_but_for_priority(*old, x.spec());
    if (is_correction)
      outdate_attempts(ctx, row);
    if (x.has_pieces()) {
      row.set_spec_revision(row.spec_revision() + 1);
      if (is_correction)
        drop_own_specs(ctx, parts_of(id, row));
    }
  }
  prefer_node_with_outputs(ctx, id, row);
}

} // namespace coppice::state_machine
