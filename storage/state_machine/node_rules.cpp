// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Rules that keep the next attempt of a task off a node, or bind it to one. A
// rule is a label in the task's class, so the queues need no special case. The
// leader lifts a rule that cannot be met.

#include "runtime/spec/class_labels.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/retry_policy.hpp"
#include "runtime/text/message_text.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/gang_rows.hpp"
#include "storage/rows/reusable_work.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace coppice::state_machine {

namespace {

/// Number of earlier attempts that are searched for failures.
constexpr uint32_t max_searched_attempts = 32;

/// Adds *label* to the class of the task, in place of an earlier rule.
void begin_rule(context ctx, const task_id& id, proto::TaskRow& row,
                std::string label, proto::NodeRule rule) {
  end_node_rule(ctx, id, row);
  auto needs = get_class(ctx.view, row.task_class());
  // No label can bind a gang to its nodes; see `nodes_with_work`.
  if (!needs
      || (needs->nodes() > 0
          && (rule.is_wanted() || get_format(ctx.view) < safe_defaults_format)))
    return;
  auto labels
    = unpack_class_labels({needs->labels().begin(), needs->labels().end()});
  // The task is already pinned to a node.
  if (rule.managers() == proto::NodeRule::ANY_MANAGER
      && std::ranges::any_of(
        labels, [](auto& x) { return x.starts_with(node_label_prefix); }))
    return;
  labels.push_back(std::move(label));
  if (!parse_class_rule(labels.back())
      || packed_size(labels) > max_packed_label_bytes)
    return;
  labels = pack_class_labels(std::move(labels));
  needs->mutable_labels()->Assign(labels.begin(), labels.end());
  rule.set_usual_class(row.task_class());
  *row.mutable_node_rule() = std::move(rule);
  row.set_task_class(intern_class(ctx.view, *needs));
  put_listed(ctx.view, task_list::node_rules, id);
}

void begin_node_rule(context ctx, const task_id& id, proto::TaskRow& row,
                     const std::string& node, proto::NodeRule rule) {
  auto known = find_node(ctx.view, node);
  if (!known)
    return end_node_rule(ctx, id, row);
  rule.set_node(known->number);
  std::string prefix{rule.is_wanted() ? node_label_prefix : other_node_prefix};
  begin_rule(ctx, id, row, prefix + node, std::move(rule));
}

void bind_to_node(context ctx, const task_id& id, proto::TaskRow& row,
                  const std::string& node) {
  proto::NodeRule rule;
  rule.set_is_wanted(true);
  rule.set_until_ms(ctx.now_ms + max_node_rule_wait.count());
  begin_node_rule(ctx, id, row, node, std::move(rule));
}

/// Returns when the task first failed on *node*; `nullopt` if a try has failed
/// on another node.
std::optional<int64_t> first_failure_on(context ctx, const task_id& id,
                                        const proto::TaskRow& row,
                                        const std::string& node) {
  auto first_ms = ctx.date_ms;
  auto left = row.tries() - 1;
  for (uint32_t back = 1;
       left > 0 && back < std::min(row.attempt(), max_searched_attempts);
       ++back) {
    auto x = get_attempt(ctx.view, id, row.attempt() - back);
    if (!x || x->reason() != proto::ATTEMPT_FAILED)
      continue;
    if ((is_in_gang(row) ? deciding_node(*x) : x->node()) != node)
      return std::nullopt;
    first_ms = x->ended_ms();
    --left;
  }
  return first_ms;
}

} // namespace

void avoid_failing_node(context ctx, const task_id& id, proto::TaskRow& row,
                        const proto::FinishCommand::Item& item,
                        std::chrono::milliseconds total_timeout) {
  auto first_ms = first_failure_on(ctx, id, row, item.reporter());
  if (!first_ms || row.node_rule().managers() != proto::NodeRule::ANY_MANAGER)
    return;
  auto wait_ms
    = static_cast<int64_t>(std::min<uint64_t>(item.avoid_ms(), max_time_ms));
  // The last try needs some of the time, too.
  if (total_timeout.count() > 0)
    wait_ms = std::min(
      wait_ms,
      (row.first_leased_ms() + total_timeout.count() - ctx.now_ms) / 2);
  proto::NodeRule rule;
  rule.set_until_ms(ctx.now_ms + wait_ms);
  rule.set_failed_ms(*first_ms);
  if (wait_ms > 0)
    begin_node_rule(ctx, id, row, item.reporter(), std::move(rule));
}

void avoid_managers(context ctx, const task_id& id, proto::TaskRow& row,
                    proto::NodeRule::Managers which) {
  proto::NodeRule rule;
  rule.set_managers(which);
  begin_rule(ctx, id, row,
             std::string{which == proto::NodeRule::NO_MANAGER
                           ? no_manager_rule
                           : no_needed_manager_rule},
             std::move(rule));
}

void note_renamed_files(context ctx, const task_id& id, std::string_view spec,
                        proto::ChangeRow& out) {
  proto::TaskSpec before;
  proto::TaskSpec after;
  if (get_format(ctx.view) >= lasting_changes_format
      && parse_message(before, get_spec(ctx.view, id).value_or(""))
      && parse_message(after, spec)
      && renames_saved_files(before.exec().files(), after.exec().files()))
    out.set_renamed_ms(ctx.date_ms);
}

void prefer_node_with_named_files(context ctx, const task_id& id,
                                  proto::TaskRow& row,
                                  const proto::Attempt& last) {
  if (last.number() > row.outdated_until())
    return;
  for (auto why : {proto::NODE_DRAINED, proto::NODE_GONE, proto::LEASE_EXPIRED,
                   proto::NEVER_STARTED, proto::REFUSED_BY_NODE})
    if (last.reason() == why)
      return;
  auto renamed_ms = std::max(
    get_change(ctx.view, id).renamed_ms(),
    is_piece(row) ? get_change(ctx.view, job_of(id, row)).renamed_ms() : 0);
  if (renamed_ms != 0 && renamed_ms >= last.leased_ms()
      && last.number() >= first_reusable_attempt(ctx.view, id, row))
    bind_to_node(ctx, id, row, last.node());
}

void prefer_node_with_outputs(context ctx, const task_id& id,
                              proto::TaskRow& row) {
  if (row.has_job() || row.attempt() == 0
      || get_format(ctx.view) < changes_format)
    return;
  auto last = get_attempt(ctx.view, id, row.attempt());
  if (last)
    prefer_node_with_named_files(ctx, id, row, *last);
  if (!last || !last->has_unsaved_work()
      || last->number() < first_reusable_attempt(ctx.view, id, row))
    return;
  auto& code = last->error().code();
  auto owner = is_piece(row) ? job_of(id, row) : id;
  // If the outputs are unchanged, a command that did not write one must run
  // again.
  if (code != "bad_output"
      && !(code == "missing_output"
           && get_change(ctx.view, owner).has_other_outputs()))
    return;
  bind_to_node(ctx, id, row, last->node());
}

void end_node_rule(context ctx, const task_id& id, proto::TaskRow& row) {
  if (!row.has_node_rule())
    return;
  row.set_task_class(row.node_rule().usual_class());
  row.clear_node_rule();
  erase_listed(ctx.view, task_list::node_rules, id);
}

void apply_lift_rules(context ctx, const proto::LiftRulesCommand& command) {
  for (auto& item : command.items()) {
    auto id = to_id(item.id());
    auto row = load_task(ctx, id);
    if (!row || row->state() != proto::WAITING || !row->has_node_rule()
        || row->attempt() != item.attempt())
      continue;
    leave_waiting(ctx, id, *row);
    if (row->node_rule().managers() == proto::NodeRule::ANY_MANAGER)
      end_node_rule(ctx, id, *row);
    else
      avoid_managers(ctx, id, *row, proto::NodeRule::WHILE_ALL_ARE_UP);
    put_waiting(ctx, id, *row);
    announce_queue(ctx, id, *row);
    store_task(ctx, id, *row);
  }
}

} // namespace coppice::state_machine
