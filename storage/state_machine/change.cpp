// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Applies `ChangeCommand`, which replaces the specs of tasks with ones that the
// leader has prepared.

#include "runtime/text/utf8.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/work_turns.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace coppice::state_machine {

namespace {

using change_item = proto::ChangeCommand::Item;

/// Number of changes that the history of a task keeps.
constexpr int max_recorded_changes = 20;

/// Returns whether the rows are unchanged since the leader planned the item.
bool is_current_item(context ctx, const change_item& x) {
  auto id = to_id(x.id());
  if (auto row = get_task(ctx.view, id))
    return spec_round(ctx.view, id, *row) == x.round()
           && (row->parent() == 0 || get_parent(ctx.view, id, *row));
  auto run = get_task(ctx.view, to_id(x.run()));
  return !x.has_task() && x.round() == 0 && run && run->job().flow()
         && parts_of(to_id(x.run()), *run).contains(id);
}

bool has_succeeded(context ctx, const change_item& x) {
  auto row = load_task(ctx, to_id(x.id()));
  return row && row->state() == proto::SUCCEEDED && !x.only_keeps();
}

std::optional<error> why_not_changed(context ctx,
                                     const proto::ChangeCommand& command) {
  if (command.items().empty() || get_format(ctx.view) < changes_format
      || !std::ranges::all_of(command.items(), has_sane_class,
                              &change_item::task))
    return error{ec::invalid_argument, "the change violates a limit"};
  auto id = to_id(command.items(0).id());
  if (has_succeeded(ctx, command.items(0)))
    return error{ec::conflict,
                 "task " + to_string(id) + " has already succeeded"};
  return command.retries() ? why_not_retried(ctx, id, command.fresh())
                           : std::nullopt;
}

/// Records a change in the task's `ChangeRow`, for queries and for later starts
/// of a job.
void record_change(context ctx, const change_item& x, proto::ChangeRow& out) {
  out.set_number(get_change_count(ctx.view));
  if (x.key_hash() != 0 && get_format(ctx.view) >= lasting_changes_format) {
    auto& hashes = *out.mutable_key_hashes();
    if (hashes.size() >= max_recorded_changes)
      hashes.erase(hashes.begin());
    hashes.Add(x.key_hash());
  }
  if (!x.what().empty()) {
    auto& history = *out.mutable_history();
    if (history.size() >= max_recorded_changes)
      history.erase(history.begin());
    auto& action = *history.Add();
    action.set_kind(proto::TaskAction::CHANGED);
    action.set_by(ctx.effects.by.value_or(""));
    action.set_at_ms(ctx.date_ms);
    action.set_what(std::string{utf8_prefix(x.what(), max_message_bytes)});
  }
  if (!x.has_for_turns())
    return;
  auto outer = outermost_of(ctx.view, to_id(x.run()));
  auto renewed
    = get_task(ctx.view, outer).value_or(proto::TaskRow{}).job().renewed();
  if (out.renewed() != renewed)
    out.clear_for_turns();
  out.set_renewed(renewed);
  *out.add_for_turns() = x.for_turns();
  add_input_trees(ctx, outer, x.trees());
}

/// Moves a waiting task to the queue of its new spec.
void requeue(context ctx, const task_id& id, proto::TaskRow& row) {
  leave_waiting(ctx, id, row);
  update_needs(ctx, id, row);
  prefer_node_with_outputs(ctx, id, row);
  put_waiting(ctx, id, row);
  announce_queue(ctx, id, row);
}

/// Calls *f* with the row of each leased piece, and stores it.
void for_each_leased(context ctx, const id_range& ids, const auto& f) {
  for (auto& x : get_all_live(ctx.view))
    if (auto row
        = ids.contains(x.id) ? get_task(ctx.view, x.id) : std::nullopt) {
      f(x.id, *row);
      put_task(ctx.view, x.id, *row);
    }
}

/// Applies the new spec of a distributed job to its waiting pieces. Pieces that
/// have ended or are leased get it when they are queued again.
void change_pieces(context ctx, const task_id& id, proto::TaskRow row) {
  auto waiting = waiting_pieces(ctx, id, row);
  update_needs(ctx, id, row);
  row.set_spec_revision(row.spec_revision() + 1);
  store_task(ctx, id, row);
  for (auto& piece : waiting)
    if (auto x = get_task(ctx.view, piece)) {
      requeue(ctx, piece, *x);
      put_task(ctx.view, piece, *x);
    }
  for_each_leased(ctx, parts_of(id, row), [&](auto&, auto& piece) {
    if (!piece.has_own_spec())
      piece.set_priority(row.priority());
  });
}

/// Updates the row of a task for its new spec, as far as its state allows.
void change_row(context ctx, const task_id& id, proto::TaskRow row,
                const change_item& x) {
  auto has_pieces = row.has_job() && !row.job().flow();
  row.set_is_outdated(true);
  if (!x.keeps_key())
    distrust_key(ctx, id, row);
  if (x.needs_restart())
    outdate_attempts(ctx, row);
  if (row.parent() == 0)
    row.set_keep_ms(x.task().keep_ms());
  if (has_pieces)
    row.mutable_job()->set_may_fail(x.task().may_fail());
  if (is_piece(row)) {
    if (!row.has_own_spec())
      inherit_outdated(find_whole(ctx, id, row), row);
    row.set_has_own_spec(true);
    put_listed(ctx.view, task_list::changed_pieces, id);
  }
  if (has_pieces && row.state() != proto::WAITING)
    return change_pieces(ctx, id, std::move(row));
  if (has_pieces)
    row.set_spec_revision(row.spec_revision() + 1);
  if (row.state() == proto::WAITING)
    requeue(ctx, id, row);
  else if (row.has_job())
    update_needs(ctx, id, row);
  else // A lease is counted under its class until it ends.
    row.set_priority(x.task().priority());
  store_task(ctx, id, row);
  if (row.job().flow() && row.state() == proto::LEASED)
    tell_run(ctx, id);
}

void change_start(context ctx, const task_id& id, int64_t not_before_ms) {
  auto row = load_task(ctx, id);
  if (!row || row->state() == proto::LEASED)
    return;
  row->set_not_before_ms(not_before_ms);
  if (row->state() == proto::WAITING) {
    leave_waiting(ctx, id, *row);
    enter_waiting(ctx, id, *row);
    announce_queue(ctx, id, *row);
  }
  store_task(ctx, id, *row);
}

void change_task(context ctx, const change_item& x) {
  auto id = to_id(x.id());
  auto row = load_task(ctx, id);
  auto changed = get_change(ctx.view, id);
  record_change(ctx, x, changed);
  if (!row || !x.has_task())
    return put_change(ctx.view, id, changed);
  if (row->parent() == 0 && !row->job().flow()
      && changed.original_spec().empty())
    changed.set_original_spec(std::string{get_spec(ctx.view, id).value_or("")});
  *changed.mutable_needs() = needs_of(ctx, x.task());
  note_renamed_files(ctx, id, x.task().spec(), changed);
  put_change(ctx.view, id, changed);
  index_names(ctx, id, *row, get_spec(ctx.view, id).value_or(""), -1);
  index_names(ctx, id, *row, x.task().spec(), 1);
  put_spec(ctx.view, id, x.task().spec());
  add_input_trees(ctx, id, x.task().trees());
  if (x.changes_outputs()) {
    auto owner = is_piece(*row) ? job_of(id, *row) : id;
    auto of_owner = get_change(ctx.view, owner);
    of_owner.set_has_other_outputs(true);
    put_change(ctx.view, owner, of_owner);
  }
  change_row(ctx, id, std::move(*row), x);
  if (x.changes_start())
    change_start(ctx, id, x.task().not_before_ms());
}

/// Marks the attempts of a task, or of its pieces, that run with an old spec.
/// @returns Their number.
uint32_t mark_restarts(context ctx, const task_id& id) {
  auto row = load_task(ctx, id);
  if (!row || row->job().flow())
    return 0;
  uint32_t n = 0;
  for_each_leased(
    ctx, row->has_job() ? parts_of(id, *row) : id_range{id, 1},
    [&](auto& task, auto& x) {
      if (!has_newer_spec(x, is_piece(x) ? find_whole(ctx, task, x) : nullptr))
        return;
      x.set_must_restart(true);
      outdate_attempts(ctx, x);
      ++n;
    });
  return n;
}

} // namespace

void apply_task_change(context ctx, const proto::ChangeCommand& command,
                       proto::ChangeOutcome& outcome) {
  auto is_current = [&](auto& x) { return is_current_item(ctx, x); };
  if (command.based_on() != get_change_count(ctx.view)
      || !std::ranges::all_of(command.items(), is_current))
    return outcome.set_is_stale(true);
  if (auto why = why_not_changed(ctx, command))
    return set_error(*outcome.mutable_error(), why->code, why->message);
  put_change_count(ctx.view, command.based_on() + 1);
  for (auto& x : command.items())
    if (!has_succeeded(ctx, x))
      change_task(ctx, x);
  auto id = to_id(command.items(0).id());
  if (command.restarts())
    outcome.set_restarts(mark_restarts(ctx, id));
  if (!command.retries())
    return;
  proto::RetryCommand retry;
  set_id(*retry.add_ids(), id);
  retry.set_fresh(command.fresh());
  proto::RetryOutcome ignored;
  apply_retry(ctx, retry, ignored);
  if (auto row = load_task(ctx, id); row && row->state() == proto::WAITING)
    announce_queue(ctx, id, *row);
}

} // namespace coppice::state_machine
