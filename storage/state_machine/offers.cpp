// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How a task continues with work that a node still has.

#include "storage/old_formats.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/reusable_work.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>

namespace coppice::state_machine {

namespace {

/// Reduces the lost time of an attempt, because its work up to *until_ms* is
/// reused.
void reduce_lost_time(context ctx, const task_id& id, uint32_t attempt,
                      int64_t until_ms) {
  auto x = get_attempt(ctx.view, id, attempt);
  if (!x)
    return;
  auto lost = x->ended_ms() - std::clamp<int64_t>(until_ms, 0, x->ended_ms());
  x->set_lost_ms(std::min(x->lost_ms(), static_cast<uint64_t>(lost)));
  put_attempt(ctx.view, id, *x);
}

} // namespace

bool accept_offer(context ctx, proto::TaskRow& row,
                  const proto::WorkOffer& offer, std::string_view node_name,
                  uint32_t node, uint64_t incarnation) {
  auto id = to_id(offer.id());
  if (get_format(ctx.view) < offers_format
      || !is_usable_offer(ctx.view, row, offer, node_name)
      || !has_place(ctx, id, row))
    return false;
  leave_waiting(ctx, id, row);
  row.set_due_ms(0);
  start_attempt(ctx, id, row, node, incarnation);
  if (offer.has_command())
    reduce_lost_time(ctx, id, offer.attempt(), ctx.date_ms);
  return true;
}

void record_takeover(context ctx, const task_id& id, const proto::TakenOver& x,
                     proto::Attempt& out) {
  out.set_continues(x.attempt());
  reduce_lost_time(ctx, id, x.attempt(), x.until_ms());
  // The command may have stored its outputs under its earlier attempt number.
  if (out.outcome() == proto::SUCCEEDED
      && get_task_files(ctx.view, id).outputs_attempt()
           >= std::max(x.attempt(), 1u))
    change_task_files(
      ctx.view, id, [&](auto& row) { row.set_outputs_attempt(out.number()); });
}

} // namespace coppice::state_machine
