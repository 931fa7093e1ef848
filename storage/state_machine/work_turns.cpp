// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/state_machine/work_turns.hpp"

#include "runtime/text/utf8.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/work_rows.hpp"

#include <string>
#include <utility>

namespace coppice::state_machine {

namespace {

/// Returns whether the next attempt may continue the work of an earlier one.
bool has_earlier_progress(context ctx, const task_id& id,
                          const proto::TaskRow& row) {
  return row.attempt() > row.discarded_until() || get_checkpoint(ctx.view, id);
}

/// Returns whether a task is a piece of a job that a user has changed.
bool is_of_changed_job(context ctx, const task_id& id,
                       const proto::TaskRow& row) {
  auto* job = is_piece(row) ? find_whole(ctx, id, row) : nullptr;
  return job && job->job().is_changed();
}

/// Keeps the outputs of a piece's sources in the store.
void keep_source_trees(context ctx, const task_id& id,
                       const proto::WorkTurn& turn, bool keeps_earlier) {
  if (!keeps_earlier && !get_task_files(ctx.view, id).inputs().empty())
    change_task_files(ctx.view, id, [](auto& x) { x.clear_inputs(); });
  google::protobuf::RepeatedPtrField<std::string> trees;
  for (auto& x : turn.sources())
    if (!x.tree().empty())
      *trees.Add() = x.tree();
  add_input_trees(ctx, id, trees);
}

} // namespace

std::optional<earlier_success> read_success(context ctx, uint32_t product,
                                            const proto::WorkTurn& turn) {
  auto id = to_id(turn.reuse_from());
  if (!turn.has_reuse_from() || id.product != product)
    return std::nullopt;
  auto work = get_work(ctx.view, id);
  auto row = get_task(ctx.view, id);
  if (!row || !work.has_indexed_ms() || work.key().id() != turn.key().id())
    return std::nullopt;
  auto outputs = valid_outputs(ctx.view, id, *row);
  auto last = get_attempt(ctx.view, id, row->attempt());
  if (!outputs || !last)
    return std::nullopt;
  return earlier_success{id, std::move(*outputs), origin_of(ctx.view, id, *row),
                         std::move(*last)};
}

bool begin_work(context ctx, const task_id& id, proto::TaskRow& row,
                const proto::WorkTurn& turn) {
  auto old = get_work(ctx.view, id);
  auto has_other_key = old.key().id() != turn.key().id();
  auto has_progress = has_earlier_progress(ctx, id, row);
  auto has_own_change = row.has_own_spec() && old.is_changed();
  proto::WorkRow x;
  if (turn.has_key())
    *x.mutable_key() = turn.key();
  if (has_other_key && !old.key().id().empty())
    *x.mutable_earlier_key() = old.key();
  *x.mutable_sources() = turn.sources();
  x.set_is_forced(turn.is_forced() || row.wish() == proto::ANEW);
  x.set_is_changed(has_own_change
                   || (has_progress && (has_other_key || old.is_changed())));
  put_work(ctx.view, id, x);
  row.set_has_work(true);
  // A checkpoint is compared with the inputs that it began with.
  if (is_piece(row))
    keep_source_trees(ctx, id, turn, has_progress || row.has_own_spec());
  return !has_own_change && !is_of_changed_job(ctx, id, row);
}

void reuse_success(context ctx, const task_id& id, proto::TaskRow& row,
                   const earlier_success& x) {
  if (has_earlier_progress(ctx, id, row))
    drop_checkpoints(ctx, id, row);
  row.set_attempt(last_number(row) + 1);
  row.set_leased_ms(ctx.now_ms);
  row.clear_node();
  auto last = ending_round(ctx, row);
  last.set_outcome(proto::SUCCEEDED);
  last.set_reason(proto::REUSED);
  last.set_result(x.last.result());
  last.set_result_lost(x.last.result_lost());
  if (auto text = inherited_warning(ctx, id, row); !text.empty()) {
    last.set_warning(std::string{utf8_prefix(text, max_message_bytes)});
    warn_wholes(ctx, id, row, last);
  }
  put_attempt(ctx.view, id, last);
  change_task_files(ctx.view, id, [&](auto& files) {
    *files.mutable_outputs() = x.outputs;
    files.set_outputs_attempt(row.attempt());
    files.clear_outputs_removed();
  });
  auto work = get_work(ctx.view, id);
  *work.mutable_origin() = x.origin;
  work.clear_is_changed();
  put_work(ctx.view, id, work);
  // The reason decides how it is counted.
  row.set_reason(proto::REUSED);
  end_task(ctx, id, row, proto::SUCCEEDED, proto::REUSED);
  store_task(ctx, id, row);
  index_success(ctx, id, row, last);
  // Users cannot remove the outputs of a former piece, so it must not stay in
  // the index when they remove these.
  if (auto from = get_task(ctx.view, x.id);
      from && is_piece(*from) && !find_whole(ctx, x.id, *from))
    erase_reusable(ctx.view, x.id);
}

void index_success(context ctx, const task_id& id, const proto::TaskRow& row,
                   const proto::Attempt& last) {
  auto work = get_work(ctx.view, id);
  if (work.key().id().empty() || work.is_changed())
    return;
  if (is_of_changed_job(ctx, id, row)) {
    work.set_is_changed(true);
    put_work(ctx.view, id, work);
  } else if (last.warning().empty() && valid_outputs(ctx.view, id, row)) {
    put_reusable(ctx.view, id, std::move(work), ctx.now_ms);
  }
}

void forget_success(context ctx, const task_id& id, proto::TaskRow& row) {
  erase_reusable(ctx.view, id);
  if (auto work = get_work(ctx.view, id); work.has_origin()) {
    work.clear_origin();
    put_work(ctx.view, id, work);
  }
  row.set_discarded_until(last_number(row));
  row.clear_warning();
  // The changes of a job do not reach the specs of pieces that have succeeded.
  if (auto* job = row.has_own_spec() ? find_whole(ctx, id, row) : nullptr;
      job && row.spec_revision() < job->restart_revision())
    drop_own_spec(ctx, id, row);
}

void distrust_key(context ctx, const task_id& id, proto::TaskRow& row) {
  if (row.job().has_turns())
    row.mutable_job()->set_is_changed(true);
  if (!row.has_work())
    return;
  erase_reusable(ctx.view, id);
  auto work = get_work(ctx.view, id);
  work.set_is_changed(true);
  put_work(ctx.view, id, work);
}

} // namespace coppice::state_machine
