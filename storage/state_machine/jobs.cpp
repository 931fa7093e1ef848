// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Distributed jobs: their pieces are tasks that get a row when their turn
// comes.

#include "runtime/task/result_list.hpp"
#include "storage/old_formats.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

namespace coppice::state_machine {

namespace {

/// Pieces are queued until this many wait.
constexpr uint32_t most_waiting = 1'000;

/// Queues pieces of a job.
class piece_queue {
public:
  piece_queue(context ctx, const task_id& id, proto::TaskRow& row)
    : ctx_(ctx),
      id_(id),
      pieces_(parts_of(id, row)),
      row_(row),
      job_(*row.mutable_job()) {
    // nop
  }

  void fill() {
    if (job_.waiting() >= few_waiting)
      return;
    while (job_.waiting() < most_waiting && job_.reviewed() < job_.pieces())
      review();
    while (job_.waiting() < most_waiting && job_.begun() < job_.pieces())
      begin();
  }

private:
  /// Queues the next piece that did not succeed in an earlier round.
  void review() {
    auto after = pieces_.before();
    after.sequence += job_.reviewed();
    auto found = get_listed(ctx_.view, task_list::failed_pieces, after,
                            pieces_.last(), 1);
    if (found.empty())
      return job_.set_reviewed(job_.pieces());
    auto& piece = found.front();
    job_.set_reviewed(
      static_cast<uint32_t>(piece.sequence - pieces_.before().sequence));
    auto row = get_task(ctx_.view, piece);
    if (!row || row->round() == row_.attempt())
      return; // A user has queued it in this round.
    queue_again(ctx_, piece, *row);
    if (row->has_own_spec())
      announce_queue(ctx_, piece, *row);
    else
      tell(piece, row->task_class());
  }

  /// Queues the next piece that has never been queued.
  void begin() {
    auto piece = pieces_.at(job_.begun());
    job_.set_begun(job_.begun() + 1);
    if (job_.has_late_pieces() && get_task(ctx_.view, piece))
      return;
    auto row = new_piece(ctx_, id_, row_);
    enter_waiting(ctx_, piece, row);
    put_task(ctx_.view, piece, row);
    tell(piece, row.task_class());
  }

  void tell(const task_id& piece, uint32_t task_class) {
    if (!told_.insert(task_class).second)
      return; // The others follow it.
    auto& x = *ctx_.effects.ready.Add();
    x.set_product(id_.product);
    x.set_task_class(task_class);
    x.set_priority(row_.priority());
    set_id(*x.mutable_first(), piece);
  }

  context ctx_;

  const task_id& id_;

  id_range pieces_;

  proto::TaskRow& row_;

  proto::JobRow& job_;

  std::set<uint32_t> told_;
};

/// Sets the results of all pieces as a list, unless it is too long, or no piece
/// has one. Replicas store these texts, so they must be the same in every
/// version.
void collect_results(context ctx, const id_range& pieces, proto::Attempt& out) {
  auto records_loss = get_format(ctx.view) >= scripts_format;
  result_list list{max_result_bytes};
  for (uint32_t i = 0; i < pieces.count && !list.is_full(); ++i) {
    auto piece = pieces.at(i);
    auto row = get_task(ctx.view, piece);
    auto last
      = row ? get_attempt(ctx.view, piece, row->attempt()) : std::nullopt;
    // An earlier success does not count if the piece has had a turn since.
    if (last && row->has_work() && last->outcome() != row->state())
      last.reset();
    if (records_loss && last && last->outcome() == proto::SUCCEEDED
        && !last->result_lost().empty())
      return out.set_result_lost(
        "piece "
        + (row->piece_name().empty() ? std::to_string(i) : row->piece_name())
        + ": " + last->result_lost());
    list.add(last ? last->result() : "");
  }
  out.set_result(list.text());
  if (records_loss && list.is_lost())
    out.set_result_lost(std::string{results_too_large});
}

/// Replicas store this text, so it must be the same in every version.
std::string failure_of(const proto::JobRow& job) {
  auto text = std::to_string(job.failed()) + " of "
              + std::to_string(job.pieces()) + " pieces failed, at most "
              + std::to_string(job.may_fail()) + " may";
  auto others = job.pieces() - job.succeeded() - job.failed();
  return others == 0 ? text
                     : text + "; " + std::to_string(others) + " did not run";
}

/// Returns whether too many pieces have failed, or have not run for no fault of
/// an earlier job.
bool has_too_many_failures(const proto::JobRow& job, bool is_skipped) {
  // The outcomes of pieces that had no turn in this round may be outdated.
  if (job.has_turns() && job.closed())
    return true;
  auto missing = job.pieces() - job.succeeded() - job.skipped() - job.blocked();
  return (is_skipped ? job.failed() : missing) > job.may_fail();
}

} // namespace

proto::TaskRow new_piece(context ctx, const task_id& job_id,
                         const proto::TaskRow& job) {
  auto row = new_part(ctx, job_id, job);
  row.set_round(job.attempt());
  row.set_reason(proto::NEW);
  row.set_priority(job.priority());
  row.set_task_class(job.task_class());
  row.set_pooled(job.pooled());
  row.set_memory_bytes(job.memory_bytes());
  row.set_spec_revision(job.spec_revision());
  touch(ctx, row);
  return row;
}

void end_job(context ctx, const task_id& id, proto::TaskRow& row,
             proto::Reason skipped) {
  auto& job = row.job();
  auto is_skipped = skipped != proto::REASON_UNSPECIFIED;
  auto x = ending_round(ctx, row);
  if (row.cancel_requested()) {
    x.set_outcome(proto::CANCELLED);
    x.set_reason(proto::CANCEL_REQUESTED);
  } else if (has_too_many_failures(job, is_skipped)) {
    x.set_outcome(proto::FAILED);
    x.set_reason(proto::PIECES_FAILED);
    x.mutable_error()->set_code("pieces_failed");
    x.mutable_error()->set_message(failure_of(job));
  } else if (is_skipped) {
    x.set_outcome(proto::SKIPPED);
    x.set_reason(skipped);
    // The reason decides how it is counted.
    row.set_reason(skipped);
  } else {
    x.set_outcome(proto::SUCCEEDED);
    x.set_reason(proto::COMPLETED);
    collect_results(ctx, parts_of(id, row), x);
  }
  put_attempt(ctx.view, id, x);
  end_task(ctx, id, row, x.outcome(), x.reason());
}

std::vector<task_id> waiting_pieces(context ctx, const task_id& id,
                                    const proto::TaskRow& row) {
  auto pieces = parts_of(id, row);
  auto limit = size_t{row.job().waiting()};
  auto out = get_listed(ctx.view, task_list::sleeping_pieces, pieces.before(),
                        pieces.last(), limit);
  auto& grown = row.job().grown_classes();
  std::set<uint32_t> classes{grown.begin(), grown.end()};
  classes.insert(row.task_class());
  // They are adjacent in each queue, since all have the priority of the job.
  for (auto task_class : classes) {
    auto before = to_queued(pieces.before(), row);
    before.task_class = task_class;
    for (auto& x : get_queued(ctx.view, {id.product, task_class},
                              limit - out.size(), before)) {
      if (x.id > pieces.last() || x.priority != row.priority())
        break;
      out.push_back(x.id);
    }
  }
  // These may have any class and priority.
  std::set<task_id> found{out.begin(), out.end()};
  for (auto list : {task_list::changed_pieces, task_list::node_rules})
    for (auto& piece : get_listed(ctx.view, list, pieces))
      if (auto x = get_task(ctx.view, piece);
          x && x->state() == proto::WAITING && found.insert(piece).second)
        out.push_back(piece);
  return out;
}

void end_waiting_pieces(context ctx, const task_id& id,
                        const proto::TaskRow& job, proto::Reason why) {
  for (auto& piece : waiting_pieces(ctx, id, job)) {
    auto row = get_task(ctx.view, piece);
    if (!row)
      continue;
    leave_waiting(ctx, piece, *row);
    end_task(ctx, piece, *row, proto::CANCELLED, why);
    put_task(ctx.view, piece, *row);
  }
}

void add_late_pieces(context ctx, const proto::Command& command) {
  for (auto& x : command.late_pieces()) {
    auto job_id = to_id(x.job());
    const task_id id{job_id.product, job_id.binding, x.piece()};
    auto job = load_task(ctx, job_id);
    if (!job || job->job().flow() || !parts_of(job_id, *job).contains(id)
        || get_task(ctx.view, id) || get_format(ctx.view) < changes_format)
      continue;
    if (job->job().has_turns()) {
      ctx.effects.undecided_pieces.insert(id);
      continue;
    }
    // No piece may wait before its job has begun, but a cancel ends it at once.
    auto is_early
      = job->state() == proto::WAITING && command.has_cancel()
        && std::ranges::count(command.cancel().ids(), id, to_id) > 0;
    if (!is_early && (job->state() != proto::LEASED || job->job().closed()))
      continue;
    job->mutable_job()->set_has_late_pieces(true);
    store_task(ctx, job_id, *job);
    auto row = new_piece(ctx, job_id, *job);
    if (is_early)
      row.set_round(last_number(*job) + 1);
    enter_waiting(ctx, id, row);
    put_task(ctx.view, id, row);
    announce_queue(ctx, id, row);
  }
}

void continue_job(context ctx, const task_id& id, proto::TaskRow& row) {
  auto& job = *row.mutable_job();
  if (!job.closed() && !job.keep_going() && job.failed() > job.may_fail()) {
    job.set_closed(true);
    end_waiting_pieces(ctx, id, row, proto::PIECES_FAILED);
  }
  if (!job.closed() && !row.paused() && !job.has_turns())
    piece_queue{ctx, id, row}.fill();
  // The leader ends a job with turns, unless that is closed.
  auto all = !job.has_turns() && job.reviewed() == job.pieces()
             && job.begun() == job.pieces();
  if (job.waiting() == 0 && job.leased() == 0 && (all || job.closed()))
    end_job(ctx, id, row);
}

proto::TaskState cancel_job(context ctx, const task_id& id) {
  auto& row = ctx.effects.jobs.at(id);
  row.set_paused(false);
  if (!row.cancel_requested()) {
    row.set_cancel_requested(true);
    row.mutable_job()->set_closed(true);
    touch(ctx, row);
    end_waiting_pieces(ctx, id, row, proto::CANCEL_REQUESTED);
  }
  return row.job().leased() > 0 ? proto::LEASED : proto::CANCELLED;
}

} // namespace coppice::state_machine
