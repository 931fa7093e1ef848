// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/work_choice.hpp"

#include "runtime/task/attempt_ref.hpp"
#include "storage/rows/failure_copies.hpp"
#include "storage/rows/work_rows.hpp"

namespace coppice {

namespace {

bool may_keep_success(const proto::TaskRow& row, const proto::WorkRow& old,
                      const proto::TurnNotes& notes,
                      const proto::ReuseKey& key) {
  // A job keeps its success by reusing it, which needs its row in the index.
  if (row.in_run() && (notes.is_forced() || !old.has_indexed_ms()))
    return false;
  if (notes.keeps_progress())
    return old.key().inputs() == key.inputs();
  return old.key().id() == key.id()
         && !(old.is_changed() && notes.is_renewed());
}

} // namespace

work_choice choose_work(const table_view& view, const task_id& id,
                        const proto::TurnNotes& notes, proto::WorkTurn& work) {
  auto row = get_task(view, id).value_or(proto::TaskRow{});
  auto old = row.has_work() ? get_work(view, id) : proto::WorkRow{};
  auto is_wanted = row.wish() == proto::ANEW;
  if (!is_wanted && valid_outputs(view, id, row)
      && may_keep_success(row, old, notes, work.key())) {
    *work.mutable_key() = old.key();
    return work_choice::keep;
  }
  work.set_is_forced(notes.is_forced() || is_wanted);
  // The key does not cover what a user has changed in a single piece.
  if (!work.is_forced() && !row.has_own_spec())
    if (auto found = find_reusable(view, id.product, work.key().id())) {
      assign_ref(*work.mutable_reuse_from(), *found);
      return work_choice::reuse;
    }
  if (is_wanted || !old.has_key() || row.state() == proto::SUCCEEDED
      || row.state() == proto::SKIPPED)
    return work_choice::start;
  if (old.key().id() == work.key().id())
    return work_choice::resume;
  // The tables never index work that has resumed under another key.
  auto may_resume = notes.keeps_progress()
                    && has_same_sources(old.sources(), work.sources())
                    && (get_checkpoint(view, id) || get_failure_copy(view, id));
  return may_resume ? work_choice::resume : work_choice::start;
}

} // namespace coppice
