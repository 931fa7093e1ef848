// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Task queries about attempts and nodes.

#include "runtime/spec/kind_table.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/retry_policy.hpp"
#include "storage/old_formats.hpp"
#include "storage/query/late_pieces.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/gang_rows.hpp"
#include "storage/rows/reusable_work.hpp"
#include "storage/rows/spared_attempts.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_retry_rule.hpp"
#include "storage/rows/task_tables.hpp"

#include <utility>

namespace coppice {

namespace {

lease_view to_lease(const table_view& view, const live_attempt& x) {
  lease_view out;
  out.task = x.id;
  out.attempt = x.attempt;
  if (auto node = get_node(view, x.node))
    out.worker.node = node->name();
  auto row = get_task(view, x.id);
  if (!row)
    return out;
  out.worker.incarnation = row->incarnation();
  out.first_leased_ms = row->first_leased_ms();
  out.cancel_requested = row->cancel_requested();
  out.must_restart = row->must_restart();
  if (auto whole = row->in_run() ? std::nullopt : get_parent(view, x.id, *row))
    out.cancel_requested |= whole->cancel_requested();
  if (is_in_gang(*row))
    out.gang = gang_of(x.id, *row);
  auto spec = read_rules(view, x.id, *row);
  auto built_in = built_in_kinds();
  auto* known = built_in.find(spec.kind());
  auto registered = get_kind(view, spec.kind());
  if (registered || known)
    out.limits = effective_clocks(spec, registered ? *registered : *known);
  // Only rank 0 is expected to report progress.
  if (row->rank() > 0)
    out.limits.stall = {};
  return out;
}

std::optional<std::string> kind_name_of(const table_view& view,
                                        const task_id& id) {
  auto row = get_task(view, id);
  auto task_class = row ? get_class(view, row->task_class()) : std::nullopt;
  return task_class ? std::optional{task_class->kind()} : std::nullopt;
}

} // namespace

proto::TimeLimit time_limit_of(const table_view& view, const lease_view& x,
                               spec_reader& specs) {
  auto out = time_limit_of(x.limits);
  assign_ref(*out.mutable_ref(), attempt_key{x.task, x.attempt});
  out.set_change(get_change_count(view));
  if (auto spec = specs.read(view, x.task); spec && spec->has_exec())
    *out.mutable_files()->mutable_excludes() = spec->exec().files().excludes();
  return out;
}

std::vector<lease_view> get_leases(const table_view& view) {
  std::vector<lease_view> out;
  for (auto& x : get_all_live(view))
    out.push_back(to_lease(view, x));
  return out;
}

std::optional<lease_view> get_lease(const table_view& view,
                                    const attempt_key& key) {
  auto row = get_task(view, key.task);
  if (!row || !holds_lease(*row) || row->attempt() != key.attempt)
    return std::nullopt;
  return to_lease(view, {row->node(), key.task, key.attempt});
}

std::vector<lease_view> get_leases_of(const table_view& view,
                                      std::string_view node) {
  std::vector<lease_view> out;
  if (auto found = find_node(view, node))
    for (auto& x : get_live(view, found->number))
      out.push_back(to_lease(view, x));
  return out;
}

result<std::pair<uint32_t, std::string>>
locate_attempt(const table_view& view, const task_id& id, uint32_t attempt) {
  auto row = get_task(view, id);
  if (run_memo memo; !row && run_jobs::find_unreached(view, id, memo))
    return error{ec::not_found, "task " + to_string(id)
                                  + " is a job that has not started yet"};
  if (!row && find_late_piece(view, id))
    return error{ec::not_found,
                 "task " + to_string(id) + " has not started yet"};
  if (!row)
    return no_such_task(id);
  if (row->has_job())
    return error{ec::not_found,
                 "task " + to_string(id)
                   + (row->job().flow()
                        ? " is a run of a flow: each of its jobs"
                        : " is a distributed job: each of its pieces")
                   + " has its own output; 'coppice tasks --of " + to_string(id)
                   + "' lists them"};
  auto number = attempt == 0 ? row->attempt() : attempt;
  if (number == 0)
    return error{ec::not_found,
                 "task " + to_string(id) + " has not started yet"};
  if (number == row->attempt() && row->state() == proto::LEASED) {
    if (auto node = get_node(view, row->node()))
      return std::pair{number, node->name()};
  }
  auto ended = get_attempt(view, id, number);
  if (ended && ended->reason() == proto::REUSED)
    return error{ec::not_found,
                 "task " + to_string(id) + " was reused, so it ran on no node"};
  if (ended && ended->node().empty())
    return error{ec::not_found,
                 "task " + to_string(id) + " never ran, so it has no output"};
  if (ended)
    return std::pair{number, ended->node()};
  return error{ec::not_found, "task " + to_string(id) + " has no attempt "
                                + std::to_string(number)};
}

std::vector<proto::Attempt> attempts_before(const table_view& view,
                                            const task_id& id, uint32_t attempt,
                                            size_t limit) {
  std::vector<proto::Attempt> out;
  while (attempt > 1 && out.size() < limit) {
    auto ended = get_attempt(view, id, --attempt);
    if (!ended)
      break;
    out.push_back(std::move(*ended));
  }
  return out;
}

std::optional<stake> get_stake(const table_view& view, const attempt_key& key,
                               int64_t shift_ms) {
  auto row = get_task(view, key.task);
  if (!row || row->attempt() != key.attempt)
    return std::nullopt;
  if (row->rank() > 0)
    return get_stake(view, {gang_of(key.task, *row), key.attempt}, shift_ms);
  // Commands work on while state time stands still for want of a leader.
  auto leaderless = std::max<int64_t>(shift_ms - row->changed_shift_ms(), 0);
  stake out{row->leased_ms() - leaderless, row->task_class()};
  if (auto head = get_checkpoint(view, key.task);
      head && head->attempt() == key.attempt)
    out.since_ms = std::max(out.since_ms, written_ms_of(*head) - shift_ms);
  auto spec = read_rules(view, key.task, *row);
  auto tries
    = row->tries() + (has_earned_try(view, key.task, *row, spec) ? 0 : 1);
  out.has_try = decide_retry(retry_rule_of(view, key.task, *row, spec), tries,
                             "lease_expired", key.task)
                  .again
                && spec.retry().retry_on() != proto::RETRY_NEVER;
  auto whole = spec_reader{}.read(view, key.task);
  out.task = key.task;
  out.ranks = std::max(row->gang().nodes(), 1u);
  out.ends_with_node = whole && whole->exec().ends_with_node();
  return out;
}

bool is_exclusive(const table_view& view, const task_id& id) {
  auto name = kind_name_of(view, id);
  auto kind = name ? get_kind(view, *name) : std::nullopt;
  return kind && kind->exclusive();
}

bool may_be_adopted(const table_view& view, const task_id& id) {
  return get_format(view) >= adoption_format
         && kind_name_of(view, id) == "exec";
}

void describe_node(const proto::NodeRow& row, proto::Node& out) {
  out.set_name(row.name());
  out.set_incarnation(row.incarnation());
  out.set_slots(row.slots());
  *out.mutable_kinds() = row.kinds();
  *out.mutable_labels() = row.labels();
  out.set_host(row.host());
  out.set_pid(row.pid());
  out.set_registered_ms(row.registered_ms());
  out.set_fenced(row.fenced());
}

} // namespace coppice
