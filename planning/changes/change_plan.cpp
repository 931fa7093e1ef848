// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/changes/change_plan.hpp"

#include "planning/changes/change_notes.hpp"
#include "planning/changes/change_target.hpp"
#include "planning/job_ends.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/spec/gang_spec.hpp"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/private_env.hpp"
#include "runtime/spec/product_defaults.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/submit_item.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "storage/query/approvals.hpp"
#include "storage/query/late_pieces.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/gang_rows.hpp"
#include "storage/rows/spec_reader.hpp"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <string>
#include <utility>

namespace coppice {

namespace {

/// Maximum total size of the piece and job specs that one change may rewrite.
constexpr size_t max_part_bytes = size_t{4} << 20;

/// Maximum number of pieces whose checkpoints are checked against new inputs
/// before the change. Workers check the remaining pieces.
constexpr size_t max_compared_pieces = 20;

/// Returns whether `--keep` is the only option that *x* changes.
bool only_keeps(const proto::SpecChange& x) {
  return x.options_size() == 1 && x.options(0) == "keep";
}

/// Returns why the task's state, or its role as a piece or job, forbids this
/// request; empty if the request is allowed.
std::string why_not_allowed(const table_view& view,
                            const proto::ChangeRequest& request,
                            const change_target& x) {
  auto has = [&](auto key) { return changes_option(request.change(), key); };
  auto& row = x.row;
  if (row.state() == proto::SUCCEEDED && !only_keeps(request.change()))
    return "has succeeded, so only --keep can be changed; 'coppice get "
           + to_string(x.id) + " --attempt=last' may still find other files";
  if (has("keep") && row.parent() != 0)
    return "is kept as long as "
           + to_string(outermost_of(view, job_of(x.id, row)))
           + "; change that task instead";
  if (has("name") && row.in_run())
    return "gets its name from its flow, so it cannot be renamed";
  if (has("max_failed") && is_piece(row))
    return "is a piece; max_failed belongs to its job";
  auto is_retried = request.retry() && row.parent() == 0 && !x.spec.has_flow();
  if (has("start") && row.state() != proto::WAITING && !is_retried)
    return "is not waiting, so its start time cannot be changed";
  if (request.now() && !x.spec.has_exec())
    return "is not a command, so --now cannot restart it";
  if (request.retry() && !get_task(view, x.id))
    return "has not started yet";
  return {};
}

/// Replaces a relative delay with an absolute start time, so that repeating the
/// request or starting the job later does not postpone the start again.
void pin_start_time(proto::TaskSpec& x, int64_t date_ms) {
  if (!x.has_delay() || x.has_not_before())
    return;
  *x.mutable_not_before()
    = google::protobuf::util::TimeUtil::MillisecondsToTimestamp(
      date_ms + to_milliseconds(x.delay()).count());
  x.clear_delay();
}

/// If the task is a job of a run, or a piece of such a job, fills the run's
/// values into the placeholders in *change*.
result<proto::SpecChange>
with_run_values(const table_view& view, const change_target& x,
                proto::SpecChange change, size_t max_payload) {
  auto id = is_piece(x.row) ? job_of(x.id, x.row) : x.id;
  auto row = is_piece(x.row) ? get_task(view, id).value_or(x.row) : x.row;
  auto run = row.in_run() ? get_parent(view, id, row) : std::nullopt;
  auto spec = run ? spec_reader{}.read(view, job_of(id, row)) : std::nullopt;
  if (!spec)
    return change;
  // Until the job starts, only the names of the placeholders can be checked.
  const job_end_reader sample
    = [](uint32_t, bool) { return job_end{proto::SUCCEEDED, "1"}; };
  const job_maker maker{std::move(*spec), to_string(job_of(id, row)),
                        max_payload};
  auto done = maker.fill_change(
    change,
    x.has_spec ? end_reader(view, parts_of(job_of(id, row), *run)) : sample,
    is_piece(x.row) || x.spec.has_split());
  if (!done)
    return error{ec::invalid_argument, done.error().message};
  return change;
}

/// Returns whether the task should not wait for the rest of its backoff.
bool ends_backoff(const proto::ChangeRequest& request, const change_target& x) {
  return x.row.state() == proto::WAITING && x.row.attempt() > 0
         && (request.now() || changes_option(request.change(), "backoff")
             || changes_option(request.change(), "max_backoff"));
}

/// Returns the change as it applies to this task.
proto::SpecChange change_for(const table_view& view, const change_target& x,
                             proto::SpecChange change) {
  auto job = job_of(x.id, x.row);
  auto row = is_piece(x.row) ? get_task(view, job) : std::nullopt;
  auto spec = row ? spec_reader{}.read(view, job) : std::nullopt;
  if (!spec)
    return change;
  auto number = x.id.sequence - parts_of(job, *row).first.sequence;
  return change_for_piece(std::move(change), *spec,
                          static_cast<uint32_t>(number));
}

/// Builds the command for one request.
class change_builder {
public:
  change_builder(const table_view& view, const change_context& terms,
                 proto::ChangeCommand& out)
    : view_(view),
      terms_(terms),
      out_(out) {
    for (auto& kind : get_kinds(view))
      kinds_.add(std::move(kind));
  }

  /// Adds the task that the user has named, and its pieces or jobs.
  /// @returns The new spec of the task.
  result<proto::TaskSpec> add_named(const change_target& x,
                                    const proto::ChangeRequest& request) {
    auto filled = COPPICE_TRY(
      with_run_values(view_, x, request.change(), terms_.max_payload));
    auto own = change_for(view_, x, filled);
    auto after = changed_spec(x, own);
    if (!after)
      return after;
    if (!x.has_spec)
      apply_change(own = request.change(), after.value());
    if (std::ranges::any_of(changed_options(own, x.spec, after.value()),
                            changes_reuse_key))
      COPPICE_TRY(check_open_to_changes(view_, x.id, x.row));
    auto what = describe_change(own, x.spec, after.value());
    auto& item = add_item(x);
    if (what.empty() && x.has_spec)
      return after;
    item.set_what(what);
    item.set_only_keeps(only_keeps(own));
    item.set_changes_start(changes_option(own, "start")
                           || ends_backoff(request, x));
    set_spec(x, own, after.value(), item);
    auto done
      = x.row.in_run() ? set_for_job_starts(x, request.change(), item) : ok();
    if (done)
      done = add_parts(x, filled);
    return done ? after : done.error();
  }

private:
  result<proto::TaskSpec> changed_spec(const change_target& x,
                                       const proto::SpecChange& change) const {
    auto out = x.spec;
    apply_change(change, out);
    if (auto* option = find_unmet_requirement(out);
        option && !find_unmet_requirement(x.spec))
      return error{ec::invalid_argument,
                   std::string{option->key} + ": only works with '"
                     + std::string{option->requires_any[0]} + "'"};
    // The definition of a job may be invalid until its values are filled in.
    if (auto okay = check(out); !okay && (x.has_spec || check(x.spec))) {
      auto named = with_option_keys(okay.error());
      return named.message.starts_with("kind: ") ? okay.error() : named;
    }
    if (x.has_spec
        && (changes_option(change, "timeout")
            || changes_option(change, "attempt_timeout")))
      COPPICE_TRY(check_max_timeout(out, terms_.max_timeout_ms));
    return out;
  }

  result<> check(const proto::TaskSpec& x) const {
    return check_spec(x, x.ByteSizeLong(), terms_.max_payload, kinds_);
  }

  proto::ChangeCommand::Item& add_item(const change_target& x) {
    auto& item = *out_.add_items();
    assign_ref(*item.mutable_id(), x.id);
    item.set_round(x.round);
    if (x.row.in_run())
      assign_ref(*item.mutable_run(), job_of(x.id, x.row));
    return item;
  }

  void set_spec(const change_target& x, const proto::SpecChange& change,
                const proto::TaskSpec& after,
                proto::ChangeCommand::Item& item) const {
    if (!x.has_spec)
      return;
    describe_spec(after, *item.mutable_task());
    item.mutable_task()->set_owner_key(
      owner_key(get_owner(view_, outermost_of(view_, x.id))));
    item.mutable_task()->set_spec(after.SerializeAsString());
    auto keys = changed_options(change, x.spec, after);
    // With new excludes, the next attempt can use a folder that did not fit
    // into the store.
    item.set_needs_restart(
      !std::ranges::all_of(keys, applies_at_once)
      || (x.row.state() != proto::LEASED
          && std::ranges::count(keys, std::string{"exclude"}) > 0));
    item.set_keeps_key(
      std::ranges::none_of(keys, changes_reuse_key)
      && !(runs_mpi(after.exec())
           && std::ranges::contains(keys, std::string{"cpus"})));
    item.set_changes_outputs(!std::ranges::equal(
      x.spec.exec().files().outputs(), after.exec().files().outputs()));
  }

  /// Stores the change of a run's job, so that it also applies whenever the run
  /// starts that job later.
  result<> set_for_job_starts(const change_target& x,
                              const proto::SpecChange& change,
                              proto::ChangeCommand::Item& item) const {
    if (get_change(view_, x.id).ByteSizeLong() > max_part_bytes)
      return error{ec::invalid_argument,
                   "the job has been changed too often; correct its flow"};
    *item.mutable_for_turns() = change;
    for (auto& tree : trees_of(change.values()))
      item.add_trees(tree);
    return ok();
  }

  /// Adds the parts that have separate specs and must change too: pieces that
  /// were changed individually, and jobs that inherit their run's priority.
  result<> add_parts(const change_target& x, const proto::SpecChange& change) {
    auto parts = parts_of(x.id, x.row);
    if (!x.row.job().flow()) {
      for (auto& id : get_listed(view_, task_list::changed_pieces, parts))
        COPPICE_TRY(add_part(id, change));
      return ok();
    }
    if (!changes_option(change, "priority"))
      return ok();
    proto::SpecChange priority;
    priority.add_options("priority");
    priority.mutable_values()->set_priority(change.values().priority());
    for (uint32_t i = 0; i < parts.count; ++i)
      if (auto job = get_task(view_, parts.at(i));
          job && has_specs_to_update(parts.at(i), *job)
          && job->priority() == x.spec.priority())
        COPPICE_TRY(add_part(parts.at(i), priority));
    return ok();
  }

  /// A retry builds the spec of an ended job again, but not those of its
  /// changed pieces.
  bool has_specs_to_update(const task_id& id, const proto::TaskRow& job) const {
    return !has_ended(job.state())
           || !get_listed(view_, task_list::changed_pieces, parts_of(id, job))
                 .empty();
  }

  result<> add_part(const task_id& id, const proto::SpecChange& change) {
    auto x = find_change_target(view_, id);
    if (!x || x.value().row.state() == proto::SUCCEEDED)
      return ok();
    auto after = changed_spec(x.value(), change_for(view_, x.value(), change));
    if (!after)
      return error{after.error().code,
                   "its part " + to_string(id) + ": " + after.error().message};
    part_bytes_ += after.value().ByteSizeLong();
    if (part_bytes_ > std::max(max_part_bytes, terms_.max_payload))
      return error{ec::invalid_argument,
                   "too many of its jobs or pieces have individual options; "
                   "change them one by one"};
    set_spec(x.value(), change, after.value(), add_item(x.value()));
    return add_parts(x.value(), change);
  }

  const table_view& view_;
  const change_context& terms_;
  proto::ChangeCommand& out_;
  kind_table kinds_ = built_in_kinds();
  size_t part_bytes_ = 0;
};

result<change_target>
find_target_if_allowed(const table_view& view,
                       const proto::ChangeRequest& request) {
  auto id = parse_task_id(request.id());
  auto x = id ? find_change_target(view, id.value()) : id.error();
  if (!x)
    return x;
  if (auto why = why_not_for_rank(x.value().id, x.value().row))
    return *why;
  if (auto why = why_not_allowed(view, request, x.value()); !why.empty())
    return error{ec::conflict, "task " + request.id() + ' ' + why};
  if (has_omitted_values(x.value().spec))
    return omitted_values_error(request.id());
  auto okay = check_change(request.change(), x.value().spec);
  if (okay)
    okay = check_stored(request.change().values());
  return okay ? x : okay.error();
}

/// Refuses time limits that the task, or a running piece of it, has exceeded.
result<> check_time_used(const table_view& view, const change_target& x,
                         const proto::SpecChange& change, int64_t date_ms) {
  std::vector rows{x.row};
  if (x.row.has_job() && !x.row.job().flow()) {
    rows.clear();
    for (auto& lease : get_all_live(view))
      if (parts_of(x.id, x.row).contains(lease.id))
        rows.push_back(get_task(view, lease.id).value_or(proto::TaskRow{}));
  }
  auto time = get_time(view);
  auto check = [&](const google::protobuf::Duration& limit,
                   int64_t since_ms) -> result<> {
    auto used = time.state_ms - since_ms + date_ms - time.date_ms;
    if (auto ms = to_milliseconds(limit);
        since_ms != 0 && ms.count() > 0 && ms.count() <= used)
      return error{ec::conflict, "it has run for " + render_duration(used)
                                   + ", so a limit of " + format_duration(ms)
                                   + " would stop it at once"};
    return ok();
  };
  auto& limits = change.values().timeouts();
  for (auto& row : rows) {
    if (!has_ended(row.state()))
      COPPICE_TRY(check(limits.total(), row.first_leased_ms()));
    if (row.state() == proto::LEASED)
      COPPICE_TRY(check(limits.attempt(), row.leased_ms()));
  }
  return ok();
}

bool was_applied(const table_view& view, const proto::ChangeRequest& x) {
  auto id = parse_task_id(x.id());
  return id && !x.key().empty()
         && std::ranges::count(get_change(view, id.value()).key_hashes(),
                               stable_hash(x.key()))
              > 0;
}

} // namespace

result<change_plan> plan_change(const table_view& view, proto::ChangeRequest x,
                                const change_context& terms) {
  change_plan out;
  if (was_applied(view, x)) {
    out.reply.set_id(x.id());
    return out;
  }
  pin_start_time(*x.mutable_change()->mutable_values(), terms.date_ms);
  auto task = COPPICE_TRY(find_target_if_allowed(view, x));
  if (x.keeps_running())
    COPPICE_TRY(check_time_used(view, task, x.change(), terms.date_ms));
  auto& keys = x.change().options();
  // All changes take effect immediately, so a restart would only lose work.
  if (!keys.empty() && std::ranges::all_of(keys, applies_at_once))
    x.clear_now();
  auto& command = *out.command.mutable_change();
  auto after
    = COPPICE_TRY(change_builder{view, terms, command}.add_named(task, x));
  // A script and a command with --resume cannot read each other's checkpoints.
  if (resumes(task.spec.exec()) != resumes(after.exec()) && !x.fresh()
      && get_checkpoint(view, task.id))
    return error{
      ec::conflict,
      "resume: after this change, the task could not use its checkpoint; to "
      "discard the checkpoint, use 'coppice retry --fresh'"};
  if (!x.key().empty())
    command.mutable_items(0)->set_key_hash(stable_hash(x.key()));
  command.set_based_on(get_change_count(view));
  command.set_restarts(x.now());
  command.set_retries(x.retry());
  command.set_fresh(x.fresh());
  out.reply.set_id(to_string(task.id));
  out.reply.set_what(command.items(0).what());
  for (auto& note : change_notes(view, x, task, after))
    out.reply.add_notes(std::move(note));
  if (out.reply.what().empty() && task.has_spec && !x.now() && !x.retry())
    out.command.clear_change();
  add_late_pieces(view, {task.id}, out.command);
  return out;
}

result<input_change> find_input_change(const table_view& view,
                                       const proto::ChangeRequest& x) {
  auto task = COPPICE_TRY(find_target_if_allowed(view, x));
  input_change out{task.spec.exec().files(), {}, {}};
  apply_change(x.change(), task.spec);
  out.after = task.spec.exec().files();
  auto add = [&](const task_id& id) {
    if (auto head = x.fresh() ? std::nullopt : get_checkpoint(view, id))
      out.checkpoints.push_back(std::move(*head));
  };
  add(task.id);
  if (!task.row.has_job() || !resumes(task.spec.exec()))
    return out;
  auto pieces = parts_of(task.id, task.row);
  for (auto& id : get_listed(view, task_list::failed_pieces, pieces.before(),
                             pieces.last(), max_compared_pieces))
    add(id);
  for (auto& lease : get_all_live(view))
    if (pieces.contains(lease.id)
        && out.checkpoints.size() < max_compared_pieces)
      add(lease.id);
  return out;
}

} // namespace coppice
