// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/state_machine/restore.hpp"

#include "runtime/spec/kind_table.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/backlog_rows.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/trust_rows.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/restore_holds.hpp"
#include "storage/state_machine/revocations.hpp"
#include "storage/tables/tables.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>
#include <vector>

namespace coppice::state_machine {

namespace {

/// Step by which attempt numbers are raised if the clock has gone back.
constexpr uint32_t attempt_step = 1'000'000;

constexpr int64_t max_attempt
  = std::numeric_limits<uint32_t>::max() - attempt_step;

/// Step by which the epochs of services are raised beyond the time of the
/// restore, because the clock may have gone back.
constexpr uint64_t service_epoch_step = 1'000'000'000;

constexpr auto max_journal_epoch
  = std::numeric_limits<uint64_t>::max() - service_epoch_step;

/// Ends all leased attempts, with a reason of their own and without counting
/// them as tries.
/// @param saved_ms The date of the backup.
void end_leases(context ctx, int64_t saved_ms, restore_counts& counts) {
  proto::FinishCommand::Item item;
  item.set_outcome(proto::FAILED);
  item.set_reason(proto::RESTORED);
  item.mutable_error()->set_code("restored");
  item.mutable_error()->set_message("the cluster was restored from a backup");
  for (auto& x : get_all_live(ctx.view)) {
    auto row = load_task(ctx, x.id);
    if (!row || row->state() != proto::LEASED)
      continue;
    auto node = get_node(ctx.view, x.node);
    item.set_held_ms(held_until(*row, saved_ms));
    proto::FinishOutcome::Item ignored;
    end_attempt(ctx, x.id, *row, item, node ? node->name() : "", ignored);
    ++counts.interrupted;
  }
}

/// Gives every place of a service a new epoch, and every journal one above all
/// that were assigned, which fences former owners. An exclusive instance that
/// may still run keeps its place, so that no other node gets it too early.
void raise_epochs(context ctx, int64_t now_ms) {
  auto micros = static_cast<uint64_t>(std::max<int64_t>(now_ms, 0)) * 1'000;
  auto head = get_services_head(ctx.view);
  auto rows = get_services(ctx.view);
  if (head.version() != 0)
    head.set_version(std::max(head.version(), micros) + service_epoch_step);
  for (auto& row : rows) {
    for (auto& place : *row.mutable_places()) {
      head.set_version(head.version() + 1);
      place.set_epoch(head.version());
      place.set_status(place.status() == proto::SERVICE_LEAVING
                         ? proto::SERVICE_LEAVING
                         : proto::SERVICE_PLACED);
      place.set_changed_ms(ctx.date_ms);
      place.clear_address();
    }
    head.set_version(head.version() + 1);
    row.set_changed(head.version());
    put_service(ctx.view, row);
  }
  if (head.version() != 0)
    put_services_head(ctx.view, head);
  // These are below every epoch that the cluster group assigns from now on: its
  // backup was made last, so its version is not below the epoch of any journal.
  for (auto& [service, journal] : get_journals(ctx.view)) {
    if (journal.epoch() > max_journal_epoch)
      continue; // It is being dropped.
    journal.set_epoch(std::max(journal.epoch(), micros)
                      + service_epoch_step / 2);
    put_journal(ctx.view, service, journal);
  }
}

/// Determines how long no attempt of a task may begin, because an exclusive one
/// that nobody here knows of may still run.
class exclusive_pauses {
public:
  exclusive_pauses(const table_view& view, std::chrono::milliseconds lease)
    : view_(view),
      lease_(lease) {
    // nop
  }

  std::chrono::milliseconds of(const task_id& id, const proto::TaskRow& row) {
    auto [known, fresh] = kinds_.try_emplace(row.task_class());
    if (fresh)
      if (auto task_class = get_class(view_, row.task_class()))
        known->second = get_kind(view_, task_class->kind());
    auto& kind = known->second;
    if (!kind || !kind->exclusive())
      return {};
    auto spec = read_rules(view_, id, row);
    return std::max(lease_, effective_clocks(spec, *kind).no_answer);
  }

private:
  const table_view& view_;

  std::chrono::milliseconds lease_;

  std::map<uint32_t, std::optional<proto::KindInfo>> kinds_; ///< By class.
};

void raise_number(proto::TaskRow& row, int64_t now_ms) {
  auto count = attempt_count(row);
  auto seconds = static_cast<uint32_t>(
    std::clamp<int64_t>(now_ms / 1'000, 0, max_attempt));
  auto last = last_number(row);
  row.set_numbered_after(seconds > last ? seconds : last + attempt_step);
  row.set_skipped(row.numbered_after() - count);
}

/// Moves a waiting task to where it must wait, with its new number.
void place_again(context ctx, const task_id& id, const proto::TaskRow& before,
                 proto::TaskRow& row, std::chrono::milliseconds pause) {
  auto until = ctx.now_ms + pause.count();
  leave_waiting(ctx, id, before);
  if (pause.count() > 0)
    row.set_due_ms(std::max(row.due_ms(), until));
  put_waiting(ctx, id, row);
}

/// Skips everything that was due since the backup: it may have started then,
/// and must not start again.
void pass_triggers(table_view& view, int64_t now_ms) {
  auto is_used = false;
  for (auto kind : {definition_kind::flow, definition_kind::trigger})
    for_each_definition(view, kind, "", [&](auto&) {
      is_used = true;
      return false;
    });
  if (is_used)
    put_handled(view, std::max<int64_t>(now_ms, 0));
}

void restore_files(table_view& view, uint64_t member) {
  if (get_files_group(view)) {
    proto::ShardRow group;
    group.add_founders(member);
    put_files_group(view, group);
  }
  // The former cluster may still use its place in a bucket.
  if (auto head = get_files_head(view); !head.owner().empty()) {
    head.clear_owner();
    head.clear_marks();
    put_files_head(view, head);
  }
}

bool awaits_events(const table_view& view) {
  auto found = false;
  for_each_definition_behind(view, "", [&](auto& x) {
    found = x.trigger().schedule().on_size() + x.flow().trigger().on_size() > 0;
    return !found;
  });
  return found;
}

/// Makes triggers look again at each event whose runs the backup may lack. Runs
/// that it has are known by their keys.
/// @param last Time of the last entry in the backup.
void rewind_events(table_view& view, group_time last) {
  // In earlier formats, the gap in the numbers pushes out events that wait.
  raise_format(view, backlog_format);
  rewind_backlogs(view, last.state_ms);
  auto handled = get_count(view, definition_count::handled_event);
  for_each_event(view, 0, [&](auto& x) {
    if (x.at_ms() < last.date_ms - longest_backup_ms)
      return true;
    handled = std::min(handled, x.number() - 1);
    return false;
  });
  put_count(view, definition_count::handled_event, handled);
}

/// Repeats revocations, and stops the services of the members among them.
void revoke_again(context ctx, const proto::TrustRow& x) {
  std::vector<proto::ServiceRow> services = get_services(ctx.view);
  auto has_left = [&](const proto::ServiceRow& row) {
    auto owner = get_person(ctx.view, row.spec().run_as().owner());
    return owner.is_member() && owner.is_revoked();
  };
  std::erase_if(services, has_left);
  repeat_revocations(ctx, x);
  for (auto& row : services)
    if (has_left(row)) {
      row.set_stopped(true);
      put_service(ctx.view, row);
    }
}

} // namespace

void restoration::begin(table_view& view) {
  auto before = get_time(view);
  // In the first format, state time is that of the wall clock.
  auto stood_still = get_format(view) > first_tables_format;
  group_time now{stood_still ? before.state_ms
                             : std::max(before.state_ms, terms_.now_ms),
                 terms_.now_ms};
  if (!stood_still)
    now.date_ms = now.state_ms;
  gap_ms_ = before.state_ms == 0 ? 0 : now.state_ms - before.state_ms;
  put_time(view, now);
  put_lineage(view, terms_.lineage);
  // Nodes may know changes to the list that were made after the backup.
  if (auto head = get_node_list_head(view); head.version.edition != 0) {
    auto seconds = std::max<int64_t>(terms_.now_ms, 0) / 1'000;
    head.version
      = {std::max(head.version.edition + 1, static_cast<uint64_t>(seconds)), 0};
    head.forgotten = head.version;
    // The same holds for events, and for definitions.
    if (get_format(view) >= events_format) {
      auto base = static_cast<uint64_t>(seconds);
      head.last_event = std::max(head.last_event, base);
      if (awaits_events(view))
        rewind_events(view, before);
      else
        raise_count(view, definition_count::handled_event, head.last_event);
      raise_count(view, definition_count::version, base);
    }
    put_node_list_head(view, head);
  }
  // No product assigns more than one id per nanosecond, although a distributed
  // job takes many at once. So all ids assigned since the backup, or after an
  // earlier restore of it, are below this.
  constexpr int64_t last_ms = std::numeric_limits<int64_t>::max() / 1'000'000;
  raise_sequences(
    view, static_cast<uint64_t>(std::clamp<int64_t>(terms_.now_ms, 0, last_ms))
            * 1'000'000);
  // The config file decides who the managers are: those in the backup have
  // other addresses now, or are former selves that must not be contacted.
  for (auto& x : get_managers(view))
    erase_manager(view, x.name());
  // A shard that was created during the backup is not in it, and starts empty.
  for (auto& x : get_shards(view)) {
    x.clear_founders();
    x.add_founders(terms_.member);
    put_shard(view, x);
  }
  restore_files(view, terms_.member);
  side_effects effects;
  context ctx{view, now.state_ms, now.date_ms, effects};
  revoke_again(ctx, terms_.revocations);
  if (terms_.before_skipping_triggers)
    terms_.before_skipping_triggers(view, terms_.now_ms);
  pass_triggers(view, terms_.now_ms);
  raise_epochs(ctx, terms_.now_ms);
  end_leases(ctx, before.date_ms, counts_);
  continue_wholes(ctx);
  store_accounts(ctx);
}

bool restoration::go_on(table_view& view, size_t limit) {
  std::vector<std::pair<task_id, proto::TaskRow>> rows;
  size_t seen = 0;
  for_each_task(view, last_, 0, [&](const task_id& id, auto& row) {
    // A task that succeeded never runs again, except for runs and their parts.
    if (row.state() != proto::SUCCEEDED || row.in_run() || row.job().flow()
        || row.has_work())
      rows.emplace_back(id, row);
    last_ = id;
    return ++seen < limit;
  });
  counts_.tasks += seen;
  auto now = get_time(view);
  side_effects effects;
  context ctx{view, now.state_ms, now.date_ms, effects};
  exclusive_pauses pauses{view, terms_.lease};
  for (auto& [id, before] : rows) {
    auto row = before;
    raise_number(row, terms_.now_ms);
    // Other jobs may have taken these ids after the backup.
    if (row.has_job())
      row.mutable_job()->clear_reserved();
    // The total clock stood still while there was no cluster.
    if (row.first_leased_ms() != 0)
      row.set_first_leased_ms(row.first_leased_ms() + gap_ms_);
    if (row.state() == proto::WAITING) {
      place_again(ctx, id, before, row, pauses.of(id, row));
      ++counts_.unfinished;
    }
    put_task(view, id, row);
  }
  for (auto& [id, before] : rows)
    if (!has_ended(before.state()) && hold_after_restore(ctx, id))
      counts_.paused.push_back(id);
  continue_wholes(ctx);
  store_accounts(ctx);
  return seen == limit;
}

} // namespace coppice::state_machine
