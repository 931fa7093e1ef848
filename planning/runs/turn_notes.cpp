// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/turn_notes.hpp"

#include "planning/runs/job_digests.hpp"
#include "planning/runs/run_retries.hpp"
#include "planning/runs/work_choice.hpp"
#include "runtime/flow/reuse_key.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/trigger/run_renewal.hpp"
#include "storage/rows/spec_reader.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of later jobs for whose pieces one job reserves ids.
constexpr size_t max_reserved_jobs = 64;

/// Returns whether a user has asked for the job to run in any case. That holds
/// until the job succeeds, or the run gets another definition.
bool is_forced_job(const run_proposals& of, const proto::TaskRow& row,
                   bool is_renewed) {
  auto is_first_turn = row.round() < std::max(of.run.job().anew(), 1u);
  return row.wish() == proto::ANEW
         || (of.maker.run().fresh() && of.run.attempt() == 1)
         || (of.run.notes().is_forced() && is_first_turn)
         || (row.notes().is_forced() && row.state() != proto::SUCCEEDED
             && !is_renewed);
}

/// Returns the first of the ids that an earlier job has reserved in this round
/// for the pieces of the job at *place*; 0 if there are none.
uint64_t find_reserved_ids(const run_proposals& of, const run_graph& graph,
                           uint32_t place) {
  auto at = place;
  for (size_t n = 0; n < max_reserved_jobs && !graph.rule_of(at).each.empty();
       ++n) {
    at = std::ranges::max(graph.rule_of(at).each);
    auto row = get_task(of.view, parts_of(of.id, of.run).at(at));
    if (!row || row->notes().pieces_round() != of.run.attempt()
        || row->job().reserved() == 0)
      continue;
    auto later = graph.later_steps(at, max_reserved_jobs);
    auto before = std::ranges::find(later, place) - later.begin();
    auto offset = static_cast<uint64_t>(before + 1) * row->job().pieces();
    return offset <= row->job().reserved() ? row->job().first() - offset : 0;
  }
  return 0;
}

/// Carries over what the notes say about the job's pieces.
void note_pieces(const run_proposals& of, const run_graph& graph,
                 const job_decision& decided, const proto::TurnNotes& old,
                 job_turn& x) {
  auto& notes = *x.turn.mutable_notes();
  auto& rule = graph.rule_of(decided.job);
  notes.mutable_each()->Assign(rule.each.begin(), rule.each.end());
  notes.set_may_fail(rule.may_fail);
  x.later_steps = graph.later_steps(decided.job, max_reserved_jobs).size();
  x.turn.set_first_piece(find_reserved_ids(of, graph, decided.job));
  if (x.turn.anew())
    return;
  notes.set_old_first(old.old_first());
  notes.set_old_pieces(old.old_pieces());
  auto has_newer_pieces = [&](uint32_t place) {
    auto row = get_task(of.view, parts_of(of.id, of.run).at(place));
    return !row || row->notes().pieces_round() > old.pieces_round();
  };
  if (std::ranges::none_of(rule.each, has_newer_pieces))
    notes.set_pieces_round(old.pieces_round());
}

/// Decides whether a job with piece turns gets new pieces.
void choose_pieces(const table_view& view, const task_id& id,
                   const proto::TaskRow& row, const proto::TaskSpec& spec,
                   job_turn& x) {
  auto& turn = x.turn;
  auto& notes = *turn.mutable_notes();
  auto may_continue = !turn.anew() && row.job().has_turns();
  if (may_continue && notes.pieces_round() != 0)
    if (auto before = spec_reader{}.read(view, id);
        before && before->reuse() == spec.reuse()
        && has_same_shape(*before, spec))
      return turn.clear_first_piece();
  auto has_old_pieces = may_continue && spec.reuse() && !notes.is_forced();
  notes.set_old_first(has_old_pieces ? row.job().first() : 0);
  notes.set_old_pieces(has_old_pieces ? row.job().pieces() : 0);
  notes.set_pieces_round(turn.round());
  turn.set_anew(true);
  if (turn.first_piece() == 0)
    turn.set_reserve(x.later_steps * count_pieces(spec.split()));
}

} // namespace

void add_notes(const run_proposals& of, const run_graph& graph,
               const job_decision& decided, job_turn& x) {
  auto& job = of.maker.job(decided.job);
  auto has_reuse = uses_reuse(of.maker.run(), job);
  if (!has_reuse && job.each().empty() && !graph.is_followed(decided.job)
      && job.task().split().piece_name().empty())
    return;
  auto id = parts_of(of.id, of.run).at(decided.job);
  auto row = get_task(of.view, id).value_or(proto::TaskRow{});
  auto outer = get_whole(of.view, of.id, of.run).value_or(of.run).job();
  auto& old = row.notes();
  auto& notes = *x.turn.mutable_notes();
  notes.set_renewed(outer.renewed());
  notes.set_is_renewed(outer.renewed() != old.renewed());
  // With `reuse`, the keys tell which work is still valid.
  x.turn.set_anew(job.task().reuse() ? row.wish() == proto::ANEW
                                         || row.round() < of.run.job().anew()
                                     : decided.anew);
  note_pieces(of, graph, decided, old, x);
  if (x.spec.empty())
    x.turn.clear_anew();
  if (!has_reuse)
    return;
  notes.set_is_forced(is_forced_job(of, row, notes.is_renewed()));
  notes.set_keeps_progress(outer.keeps_progress() && !decided.anew
                           && (notes.is_renewed() || old.keeps_progress()));
  notes.set_awaited(digest_of_awaited(
    of.view, of.id, of.run, awaited_jobs(of.maker.run().flow(), decided.job)));
  // Work that a user has asked for counts as rerun, whatever it gives.
  auto has_retried_piece = row.job().has_turns() && row.wish() == proto::GO_ON
                           && !notes.is_renewed();
  if (!notes.is_forced() && !has_retried_piece
      && (row.state() == proto::SUCCEEDED
          || row.reason() == proto::NOT_NEEDED)) {
    notes.set_last_end(digest_of_end(of.view, id, row));
    notes.set_same_since(round_of_outcome(of.view, id, row));
  }
  x.owner = of.run.owner();
  if (job.task().reuse() && !x.spec.empty())
    x.awaits_outputs = true;
}

void complete_turn(const table_view& view, job_turn& x) {
  auto& turn = x.turn;
  auto was_gathered = std::exchange(x.awaits_outputs, false);
  if (x.spec.empty() || (turn.anew() && !turn.has_notes()))
    return;
  auto run = get_task(view, x.run);
  proto::TaskSpec spec;
  if (!run || (turn.has_notes() && !parse_message(spec, x.spec)))
    return;
  auto id = parts_of(x.run, *run).at(turn.job());
  auto row = get_task(view, id).value_or(proto::TaskRow{});
  if (!turn.anew() && !spec.reuse())
    turn.set_anew(was_gathered ? has_other_work(view, id, x.spec)
                               : is_outdated(view, id, x.spec));
  if (has_piece_turns(spec))
    return choose_pieces(view, id, row, spec, x);
  if (row.job().has_turns() || (spec.reuse() && row.has_job()))
    turn.set_anew(true);
  if (!spec.reuse())
    return;
  auto choice = choose_work(view, id, turn.notes(), *turn.mutable_work());
  if (choice == work_choice::keep)
    assign_ref(*turn.mutable_work()->mutable_reuse_from(), id);
  if (choice != work_choice::resume)
    turn.set_anew(true);
}

} // namespace coppice
