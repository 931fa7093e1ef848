// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/piece_cursor.hpp"

#include "files/work_keys.hpp"
#include "planning/runs/job_digests.hpp"
#include "planning/runs/work_choice.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/rows/failure_copies.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/work_rows.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// About how much a name and a key add to a turn.
constexpr size_t keyed_turn_bytes = 256;

} // namespace

piece_cursor::piece_cursor(const task_id& id, uint32_t round,
                           const batch_limit& batch, uint32_t window)
  : id_(id),
    round_(round),
    batch_(batch),
    window_(window) {
  // nop
}

void piece_cursor::read_spec(const table_view& view,
                             const proto::TaskRow& row) {
  if (keys_ && spec_revision_ == row.spec_revision())
    return;
  spec_revision_ = row.spec_revision();
  spec_ = spec_reader{}.read(view, id_).value_or(proto::TaskSpec{});
  keys_ = std::make_shared<work_keys>(
    spec_, work_context{row.owner(), row.notes().awaited()});
  spec_.mutable_split()->clear_items();
}

void piece_cursor::changed(uint32_t piece) {
  if (piece < position_)
    open_.insert(piece);
}

size_t piece_cursor::advance(const piece_rules& rules, uint32_t end) {
  size_t n = 0;
  for (; position_ < end && open_.size() < window_ && n < batch_.items; ++n)
    if (auto piece = position_++; rules.draft(piece))
      open_.insert(open_.end(), piece);
  return n;
}

std::optional<piece_batch>
piece_cursor::next(const table_view& view, const proto::TaskRow& row,
                   const piece_rules& rules, size_t& work) {
  if (proposed_)
    return std::nullopt;
  auto& job = row.job();
  piece_batch out{job_of(id_, row), id_};
  auto& command = out.command;
  assign_ref(*command.mutable_id(), id_);
  command.set_round(round_);
  if (!rules.is_abandoned() && !open_.empty()) {
    if (2 * size_t{job.waiting()} < window_
        && find_checkpoints(view, row.notes(), work))
      take_open(rules, window_ - job.waiting(), out, work);
    return proposed_ ? std::optional{std::move(out)} : std::nullopt;
  }
  if (job.waiting() + job.leased() > 0)
    return std::nullopt;
  if (!rules.is_abandoned()) {
    if (position_ < job.pieces() || !rules.have_sources_ended()
        || !verify(view, row, rules, work))
      return std::nullopt;
    if (spec_.reuse())
      *command.mutable_digests() = final_->digests;
  }
  final_.reset();
  command.set_is_last(true);
  command.set_skipped(rules.why_skipped());
  command.set_piece_changes(job.piece_changes());
  proposed_.emplace();
  return out;
}

bool piece_cursor::find_checkpoints(const table_view& view,
                                    const proto::TurnNotes& notes,
                                    size_t& work) {
  const id_range old{{id_.product, id_.binding, notes.old_first()},
                     notes.old_pieces()};
  for (size_t n = 0; old_position_ < old.count && n < batch_.items; ++n) {
    ++work;
    if (auto piece = old.at(old_position_++);
        get_checkpoint(view, piece) || get_failure_copy(view, piece))
      checkpoints_.emplace(get_work(view, piece).key().id(), piece);
  }
  return old_position_ >= old.count;
}

void piece_cursor::take_open(const piece_rules& rules, size_t limit,
                             piece_batch& out, size_t& work) {
  std::vector<uint32_t> taken;
  batch_room room{{std::min(limit, batch_.items), batch_.bytes}};
  for (size_t n = 0; !open_.empty() && !room.is_full() && n < batch_.items;
       ++n) {
    ++work;
    auto turn = rules.draft(*open_.begin());
    if (turn && !room.take(turn->ByteSizeLong() + keyed_turn_bytes))
      break;
    open_.erase(open_.begin());
    if (!turn)
      continue;
    taken.push_back(turn->piece());
    if (turn->keep() || turn->skipped() != proto::REASON_UNSPECIFIED)
      *out.command.add_turns() = std::move(*turn);
    else
      out.unkeyed.push_back(std::move(*turn));
  }
  out.keys = keys_;
  if (!taken.empty())
    proposed_ = std::move(taken);
}

bool piece_cursor::verify(const table_view& view, const proto::TaskRow& row,
                          const piece_rules& rules, size_t& work) {
  // The tables may be ahead of the calls of `changed`, so only this pass shows
  // that no piece was missed.
  if (!final_ || final_->changes != row.job().piece_changes())
    final_ = final_pass{row.job().piece_changes()};
  auto pieces = parts_of(id_, row);
  auto& at = final_->position;
  for (size_t n = 0; at < pieces.count && n < batch_.items; ++n, ++at) {
    ++work;
    if (rules.draft(at))
      open_.insert(at);
    else if (spec_.reuse())
      add_to_digests(view, pieces.at(at), final_->digests);
  }
  if (open_.empty())
    return at == pieces.count;
  final_.reset();
  return false;
}

void piece_cursor::complete(const table_view& view, piece_batch& x) const {
  auto row = get_task(view, id_);
  if (!row || row->attempt() != round_)
    return;
  batch_size size{static_cast<size_t>(x.command.turns_size()),
                  x.command.ByteSizeLong()};
  for (auto& turn : x.unkeyed) {
    if (spec_.reuse() && turn.skipped() == proto::REASON_UNSPECIFIED) {
      auto& work = *turn.mutable_work();
      auto piece = parts_of(id_, *row).at(turn.piece());
      auto choice = choose_work(view, piece, row->notes(), work);
      turn.set_keep(choice == work_choice::keep);
      turn.set_anew(choice == work_choice::start);
      if (auto old = checkpoints_.find(work.key().id());
          old != checkpoints_.end() && turn.anew() && !work.is_forced())
        assign_ref(*work.mutable_checkpoint_from(), old->second);
    }
    // `answered` opens the remaining pieces again.
    if (!size.try_add(turn.ByteSizeLong(), batch_))
      break;
    *x.command.add_turns() = std::move(turn);
  }
}

void piece_cursor::answered() {
  // The rows show which turns were accepted.
  if (auto pieces = std::exchange(proposed_, std::nullopt))
    open_.insert(pieces->begin(), pieces->end());
}

} // namespace coppice
