// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/state_machine/piece_turns.hpp"

#include "storage/rows/failure_copies.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/work_rows.hpp"
#include "storage/state_machine/work_turns.hpp"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

namespace coppice::state_machine {

namespace {

/// Returns the parts of the job that has reserved *ids* in this round of their
/// run, unless another job has taken any of them.
std::optional<proto::JobRow>
find_reservation(context ctx, const decided_job& job, const id_range& ids) {
  std::optional<proto::JobRow> out;
  auto run = job_of(job.id, job.row);
  auto jobs = parts_of(run, *find_whole(ctx, job.id, job.row));
  for (uint32_t i = 0; i < jobs.count; ++i) {
    auto other = load_task(ctx, jobs.at(i));
    if (!other || !other->has_job() || jobs.at(i) == job.id)
      continue;
    auto taken = parts_of(jobs.at(i), *other);
    if (taken.contains(ids.first) || ids.contains(taken.first))
      return std::nullopt;
    if (other->round() == job.row.round() && ids.first < taken.first
        && taken.first.sequence - ids.first.sequence <= other->job().reserved())
      out = other->job();
  }
  return out;
}

/// Applies the turns of one job's pieces.
class piece_decider {
public:
  /// @param row Its row in `side_effects::jobs`.
  piece_decider(context ctx, const task_id& id, proto::TaskRow& row)
    : ctx_(ctx),
      id_(id),
      pieces_(parts_of(id, row)),
      row_(row) {
    // nop
  }

  /// @returns False if the turn is refused; nothing has changed then.
  bool apply(const proto::PieceTurn& turn) {
    if (turn.piece() >= pieces_.count || turn.name().size() > max_work_key_bytes
        || turn.work().key().id().size() > max_work_key_bytes)
      return false;
    auto id = pieces_.at(turn.piece());
    auto known = get_task(ctx_.view, id);
    if (known && !may_have_turn(id, *known, turn))
      return false;
    if (turn.keep())
      return known && keep(id, *known, turn);
    auto earlier = read_success(ctx_, id.product, turn.work());
    if (turn.work().has_reuse_from()
        && (!earlier || (known && known->wish() == proto::ANEW)))
      return false;
    auto row = known ? reopen(id, std::move(*known)) : add_piece();
    name_piece(ctx_.view, id, row, turn.name());
    if (turn.skipped() == proto::REASON_UNSPECIFIED)
      begin(id, row, turn, earlier);
    else
      skip(id, row, turn);
    return true;
  }

private:
  bool may_have_turn(const task_id& id, const proto::TaskRow& row,
                     const proto::PieceTurn& turn) const {
    return has_ended(row.state())
           && (row.round() != row_.attempt() || row.wish() != proto::NO_WISH
               || !has_same_sources(get_work(ctx_.view, id).sources(),
                                    turn.work().sources()));
  }

  proto::TaskRow add_piece() {
    row_.mutable_job()->set_begun(row_.job().begun() + 1);
    return new_piece(ctx_, id_, row_);
  }

  /// Takes a piece out of the state in which it has ended.
  proto::TaskRow reopen(const task_id& id, proto::TaskRow row) {
    if (row.state() != proto::SUCCEEDED)
      erase_listed(ctx_.view, task_list::failed_pieces, id);
    if (row_.job().first_failed() == id.sequence)
      row_.mutable_job()->clear_first_failed();
    change_state(ctx_, id, row, proto::TASK_STATE_UNSPECIFIED);
    row.set_round(row_.attempt());
    row.set_reason(proto::RETRY_REQUESTED);
    row.clear_cancel_requested();
    row.clear_first_leased_ms();
    forget_tries(row);
    touch(ctx_, row);
    return row;
  }

  /// Records the sources of a piece that does not run. Its key stays with its
  /// outputs or its checkpoint.
  void set_sources(const task_id& id, proto::TaskRow& row,
                   const proto::PieceTurn& turn) {
    auto work = get_work(ctx_.view, id);
    *work.mutable_sources() = turn.work().sources();
    put_work(ctx_.view, id, work);
    row.set_has_work(true);
    row.clear_wish();
  }

  bool keep(const task_id& id, proto::TaskRow& row,
            const proto::PieceTurn& turn) {
    if (row.state() != proto::SUCCEEDED)
      return false;
    row.set_round(row_.attempt());
    name_piece(ctx_.view, id, row, turn.name());
    set_sources(id, row, turn);
    put_task(ctx_.view, id, row);
    report_piece(ctx_, id, row);
    // Each round begins without a warning.
    auto last = get_attempt(ctx_.view, id, row.attempt());
    if (last && get_task_files(ctx_.view, id).outputs_removed())
      last->set_warning("its outputs were removed");
    if (last && !last->warning().empty())
      warn_wholes(ctx_, id, row, *last);
    return true;
  }

  void skip(const task_id& id, proto::TaskRow& row,
            const proto::PieceTurn& turn) {
    set_sources(id, row, turn);
    skip_part(ctx_, id, row, turn.skipped(), turn.error());
    if (has_failed(row.state()) && row_.job().first_failed() == 0)
      row_.mutable_job()->set_first_failed(id.sequence);
  }

  void begin(const task_id& id, proto::TaskRow& row,
             const proto::PieceTurn& turn,
             const std::optional<earlier_success>& earlier) {
    if (auto is_new = row.reason() == proto::NEW; turn.anew() && !is_new)
      drop_checkpoints(ctx_, id, row);
    auto may_reuse = begin_work(ctx_, id, row, turn.work());
    row.clear_wish();
    if (earlier && may_reuse)
      return reuse_success(ctx_, id, row, *earlier);
    if (turn.work().has_checkpoint_from() && row.attempt() == 0)
      take_checkpoint(id, row, to_id(turn.work().checkpoint_from()));
    update_needs(ctx_, id, row);
    prefer_node_with_outputs(ctx_, id, row);
    enter_waiting(ctx_, id, row);
    put_task(ctx_.view, id, row);
    announce_queue(ctx_, id, row);
  }

  /// Moves the checkpoint of a former piece to one that has the same key.
  void take_checkpoint(const task_id& id, proto::TaskRow& row,
                       const task_id& from) {
    auto& view = ctx_.view;
    auto former = get_task(view, from);
    auto work = get_work(view, id);
    auto former_work = get_work(view, from);
    if (!former || job_of(from, *former) != id_ || pieces_.contains(from)
        || work.key().id().empty() || work.key().id() != former_work.key().id())
      return;
    if (auto head = get_checkpoint(view, from)) {
      const checkpoint_name name{head->attempt(), head->version()};
      for (uint32_t i = 0; i < head->chunks(); ++i)
        put_chunk(view, id, name, i,
                  std::string{get_chunk(view, from, name, i).value_or("")});
      put_checkpoint(view, id, *head);
    }
    if (auto copy = get_failure_copy(view, from))
      put_failure_copy(view, id, *copy);
    add_input_trees(ctx_, id, get_task_files(view, from).inputs());
    // A checkpoint is named by the attempt that saved it.
    row.set_numbered_after(std::max(last_number(row), last_number(*former)));
    row.set_skipped(row.numbered_after());
    if (former_work.is_changed())
      distrust_key(ctx_, id, row);
    drop_checkpoints(ctx_, from, *former);
  }

  context ctx_;

  task_id id_;

  id_range pieces_;

  proto::TaskRow& row_;
};

void decide_pieces(context ctx, const proto::PieceTurnsCommand::Job& x,
                   proto::PieceTurnsOutcome::Job& out) {
  auto id = to_id(x.id());
  auto refuse = [&](const char* why) {
    set_error(*out.mutable_error(), ec::conflict, "job " + to_string(id) + why);
  };
  auto found = load_task(ctx, id);
  if (!found || !found->job().has_turns() || found->state() != proto::LEASED
      || found->attempt() != x.round() || found->job().closed())
    return refuse(" has moved on");
  if (found->paused() || is_held(ctx, id, *found))
    return refuse(" is paused");
  store_task(ctx, id, *found);
  auto& row = ctx.effects.jobs.at(id);
  piece_decider pieces{ctx, id, row};
  for (auto& turn : x.turns())
    if (!pieces.apply(turn))
      out.add_refused(turn.piece());
  if (!x.is_last() || out.refused_size() > 0)
    return;
  auto& job = *row.mutable_job();
  if (job.piece_changes() != x.piece_changes()
      || job.waiting() + job.leased() > 0)
    return refuse(" has pieces that have changed");
  if (x.has_digests())
    *job.mutable_digests() = x.digests();
  end_job(ctx, id, row, x.skipped());
}

} // namespace

void apply_piece_turns(context ctx, const proto::PieceTurnsCommand& command,
                       proto::PieceTurnsOutcome& outcome) {
  for (auto& x : command.jobs())
    decide_pieces(ctx, x, *outcome.add_jobs());
}

void assign_part_ids(context ctx, decided_job& job,
                     const proto::JobTurn& turn) {
  auto& parts = *job.row.mutable_job();
  auto n = std::max(parts.pieces(), 1u);
  const id_range wanted{{job.id.product, job.id.binding, turn.first_piece()},
                        n};
  // A task is as old as its id.
  if (auto giver = turn.first_piece() != 0 ? find_reservation(ctx, job, wanted)
                                           : std::nullopt) {
    parts.set_first(turn.first_piece());
    parts.set_given_ms(giver->given_ms());
    parts.set_given_shift_ms(giver->given_shift_ms());
    return;
  }
  auto reserved = static_cast<uint32_t>(std::min<uint64_t>(
    turn.reserve(), std::numeric_limits<uint32_t>::max() - n));
  parts.set_reserved(reserved);
  parts.set_first(
    next_sequence(ctx.view, job.id.product, job.id.binding, reserved + n)
    + reserved);
  parts.set_given_ms(ctx.now_ms);
  parts.set_given_shift_ms(ctx.date_ms - ctx.now_ms);
}

void report_piece(context ctx, const task_id& id, const proto::TaskRow& row) {
  auto* job = find_whole(ctx, id, row);
  if (!job || !job->job().has_turns())
    return;
  job->mutable_job()->set_piece_changes(job->job().piece_changes() + 1);
  auto job_id = job_of(id, row);
  auto run = job_of(job_id, *job);
  auto& all = ctx.effects.runs;
  if (all.empty() || all.rbegin()->pieces().empty()
      || all.rbegin()->job() != job_id.sequence
      || to_id(all.rbegin()->run()) != run)
    tell_run(ctx, run, job_id.sequence);
  all.rbegin()->add_pieces(
    static_cast<uint32_t>(id.sequence - parts_of(job_id, *job).first.sequence));
}

std::optional<error> why_no_turn(const task_id& id, const proto::TaskRow& row,
                                 const proto::TaskRow& job) {
  if (row.state() == proto::SKIPPED)
    return error{ec::conflict, "task " + to_string(id)
                                 + " was skipped; retry the piece of the "
                                   "earlier job that it follows"};
  if (job.state() == proto::LEASED && job.job().closed())
    return error{ec::conflict, "its job " + to_string(job_of(id, row))
                                 + " is stopping because too many pieces have "
                                   "failed; retry it when it has ended"};
  return std::nullopt;
}

void request_turn(context ctx, const task_id& id, proto::TaskRow& row) {
  request_rerun(ctx, id, row,
                row.wish() == proto::ANEW ? proto::ANEW : proto::GO_ON);
  put_task(ctx.view, id, row);
  report_piece(ctx, id, row);
}

} // namespace coppice::state_machine
