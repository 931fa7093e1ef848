// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How the last run of each flow and trigger ended.

#include "runtime/flow/flow_plan.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/last_run_rows.hpp"
#include "storage/state_machine/commands.hpp"

namespace coppice::state_machine {

namespace {

/// Returns whether *x* is the last run of its trigger. Runs end in any order:
/// a backfill of last week says nothing about last night.
bool is_later(const proto::LastRun& x, const proto::LastRun& known) {
  // A new leader may wrongly report a time as missed although it had a run.
  return x.state() == proto::SKIPPED && x.id().empty()
           ? x.scheduled_ms() > known.scheduled_ms()
           : x.scheduled_ms() >= known.scheduled_ms();
}

/// Counts a skipped firing, and ignores one that was already reported.
/// @param due_ms 0 resets the count.
void count_skipped(int64_t due_ms, proto::SkippedFirings& out) {
  if (due_ms == 0)
    out.clear_count();
  if (due_ms <= out.last_ms())
    return;
  if (out.count() == 0)
    out.set_first_ms(due_ms);
  out.set_last_ms(due_ms);
  out.set_count(out.count() + 1);
}

void update_last_run_row(context ctx, proto::LastRun x) {
  auto is_trigger = !x.trigger().empty();
  auto what = is_trigger ? definition_kind::trigger : definition_kind::flow;
  auto name = is_trigger ? x.trigger() : x.flow();
  if (name.size() > max_flow_name_bytes
      || !(has_definition(ctx.view, what, name)
           || has_definition(ctx.view, definition_kind::flow, name)))
    return;
  auto known = get_last_run(ctx.view, what, name).value_or(proto::LastRun{});
  if (x.has_skipped() && get_format(ctx.view) >= index_format) {
    if (!known.has_skipped() && x.skipped().last_ms() == 0)
      return;
    known.set_trigger(name);
    count_skipped(x.skipped().last_ms(), *known.mutable_skipped());
    return put_last_run(ctx.view, known);
  }
  // A time in the future would hide all runs until the clock reaches it.
  if (known.scheduled_ms() > ctx.date_ms + 60'000)
    known.clear_scheduled_ms();
  if (is_trigger && !is_later(x, known))
    return;
  x.set_ended_ms(ctx.date_ms);
  x.set_succeeded_ms(x.state() == proto::SUCCEEDED ? ctx.date_ms
                                                   : known.succeeded_ms());
  put_last_run(ctx.view, x);
}

} // namespace

void change_last_runs(context ctx, const proto::DefinitionCommand& command) {
  if (get_format(ctx.view) < causes_format)
    return;
  auto forget_trigger = [&](const std::string& name) {
    if (!get_trigger(ctx.view, name))
      erase_last_run(ctx.view, definition_kind::trigger, name);
  };
  for (auto& x : command.put())
    if (!x.has_trigger())
      forget_trigger(x.name());
  for (auto& name : command.remove_triggers())
    forget_trigger(name);
  for (auto& name : command.remove()) {
    erase_last_run(ctx.view, definition_kind::flow, name);
    forget_trigger(name);
  }
  for (auto& x : command.last_runs())
    update_last_run_row(ctx, x);
}

} // namespace coppice::state_machine
