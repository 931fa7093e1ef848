// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/state_machine/state_machine.hpp"

#include "runtime/key_codec.hpp"
#include "runtime/text/message_text.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/failed_rows.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/tables/tables.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace coppice::state_machine {

namespace {

void apply_command(context ctx, const proto::Command& command,
                   proto::Outcome& out) {
  switch (command.kind_case()) {
    case proto::Command::kSubmit:
      return apply_submit(ctx, command.submit(), *out.mutable_submit());
    case proto::Command::kLease:
      return apply_lease(ctx, command.lease(), *out.mutable_lease());
    case proto::Command::kFinish:
      return apply_finish(ctx, command.finish(), *out.mutable_finish());
    case proto::Command::kCancel:
      return apply_cancel(ctx, command.cancel(), *out.mutable_cancel());
    case proto::Command::kRetry:
      return apply_retry(ctx, command.retry(), *out.mutable_retry());
    case proto::Command::kWake:
      return apply_wake(ctx, command.wake(), *out.mutable_wake());
    case proto::Command::kCheckpoint:
      return apply_checkpoint(ctx, command.checkpoint(),
                              *out.mutable_checkpoint());
    case proto::Command::kRegister:
      return apply_register(ctx, command.register_(), *out.mutable_register_());
    case proto::Command::kManager:
      return apply_manager(ctx, command.manager(), *out.mutable_manager());
    case proto::Command::kForget:
      return apply_forget(ctx, command.forget(), *out.mutable_forget());
    case proto::Command::kProduct:
      return apply_product(ctx, command.product(), *out.mutable_product());
    case proto::Command::kShard:
      return apply_shard(ctx, command.shard(), *out.mutable_shard());
    case proto::Command::kNode:
      return apply_node(ctx, command.node(), *out.mutable_node());
    case proto::Command::kNote:
      return apply_note(ctx, command.note(), *out.mutable_note());
    case proto::Command::kToken:
      return apply_token(ctx, command.token(), *out.mutable_token());
    case proto::Command::kTrust:
      return apply_trust(ctx, command.trust(), *out.mutable_trust());
    case proto::Command::kService:
      return apply_service(ctx, command.service(), *out.mutable_service());
    case proto::Command::kJournal:
      return apply_journal(ctx, command.journal(), *out.mutable_journal());
    case proto::Command::kRegeneration:
      return apply_regeneration(ctx, command.regeneration(),
                                *out.mutable_regeneration());
    case proto::Command::kHold:
      return apply_hold(ctx, command.hold(), *out.mutable_hold());
    case proto::Command::kDefinition:
      return apply_definition(ctx, command.definition(),
                              *out.mutable_definition());
    case proto::Command::kQueue:
      return apply_queue(ctx, command.queue(), *out.mutable_queue());
    case proto::Command::kFoundFiles:
      return apply_found_files(ctx, command.found_files(),
                               *out.mutable_files());
    case proto::Command::kStoreFiles:
      return apply_store_files(ctx, command.store_files(),
                               *out.mutable_files());
    case proto::Command::kSweepFiles:
      return apply_sweep_files(ctx, command.sweep_files());
    case proto::Command::kAttachFiles:
      if (command.attach_files().log_size() > 0)
        return apply_attach_log(ctx, command.attach_files(),
                                *out.mutable_files());
      return apply_attach_files(ctx, command.attach_files(),
                                *out.mutable_files());
    case proto::Command::kRemoveOutputs:
      return apply_remove_outputs(ctx, command.remove_outputs(),
                                  *out.mutable_files());
    case proto::Command::kChange:
      return apply_task_change(ctx, command.change(), *out.mutable_change());
    case proto::Command::kLiftRules:
      out.mutable_lift_rules();
      return apply_lift_rules(ctx, command.lift_rules());
    case proto::Command::kAccess:
      out.mutable_access();
      return apply_access(ctx, command.access());
    case proto::Command::kPerson:
      return apply_person(ctx, command.person(), *out.mutable_person());
    case proto::Command::kAnnounced:
      out.mutable_announced();
      return apply_announced(ctx, command.announced());
    case proto::Command::kLaunchGang:
      out.mutable_launch_gang();
      return apply_launch_gang(ctx, command.launch_gang());
    case proto::Command::kPieceTurns:
      return apply_piece_turns(ctx, command.piece_turns(),
                               *out.mutable_piece_turns());
    case proto::Command::KIND_NOT_SET:
      return;
  }
}

void apply_format(table_view& view, const committed_entry& x) {
  auto bytes = x.entry.bytes();
  auto next = bytes.size() == sizeof(uint32_t)
                ? read_big_endian<uint32_t>(bytes, 0)
                : 0;
  if (next == 0 || next > tables_format)
    return view.fail({ec::corrupt_store,
                      "entry " + std::to_string(x.index)
                        + " of the log raises the format of the tables to "
                        + std::to_string(next) + ", this version knows up to "
                        + std::to_string(tables_format)});
  raise_format(view, next);
}

} // namespace

void raise_format(table_view& view, uint32_t next) {
  auto before = get_format(view);
  if (before < counts_format && next >= counts_format)
    for (auto& last : get_last_ids(view, 0))
      put_listed(view, task_list::unlisted, last);
  if (before < backlog_format && next >= backlog_format)
    index_events(view);
  if (before < causes_format && next >= causes_format)
    index_failed(view);
  if (before < sharing_format && next >= sharing_format)
    index_leased(view);
  if (before < index_format && next >= index_format)
    for (auto& last : get_last_ids(view, 0))
      put_listed(view, task_list::unindexed, last);
  if (next > before)
    put_format(view, next);
}

std::vector<proto::Outcome> apply(table_view& view, uint64_t,
                                  const proto::Entry& entry) {
  auto before = get_time(view);
  auto now = std::max(before.state_ms, std::min(entry.wall_ms(), max_time_ms));
  auto date = entry.date_ms() == 0
                ? now
                : std::clamp<int64_t>(entry.date_ms(), 0, max_time_ms);
  if (auto time = group_time{now, date}; time != before)
    put_time(view, time);
  std::vector<proto::Outcome> outcomes(
    static_cast<size_t>(entry.commands_size()));
  for (size_t i = 0; i < outcomes.size(); ++i) {
    side_effects effects;
    context ctx{view, now, date, effects};
    auto& command = entry.commands(static_cast<int>(i));
    read_author(ctx, command);
    add_late_pieces(ctx, command);
    apply_command(ctx, command, outcomes[i]);
    continue_wholes(ctx);
    store_accounts(ctx);
    update_index(view, effects.index);
    for (auto [name, change] : effects.leases)
      if (change < 0)
        outcomes[i].add_freed(name.first);
    if (!effects.ended.empty() && get_format(view) >= counts_format)
      count_ended(view, date, effects.ended);
    outcomes[i].mutable_ready()->Swap(&effects.ready);
    outcomes[i].mutable_runs()->Swap(&effects.runs);
  }
  return outcomes;
}

std::optional<proto::Entry> apply(table_view& view, const committed_entry& x) {
  if (x.entry.type == entry_type::format) {
    apply_format(view, x);
    return std::nullopt;
  }
  if (x.entry.type != entry_type::command)
    return std::nullopt;
  std::optional<proto::Entry> entry{std::in_place};
  if (!parse_message(*entry, x.entry.bytes())) {
    view.fail({ec::corrupt_store, "entry " + std::to_string(x.index)
                                    + " of the log cannot be decoded"});
    return std::nullopt;
  }
  apply(view, x.index, *entry);
  return entry;
}

} // namespace coppice::state_machine
