// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/reuse_query.hpp"

#include "runtime/spec/spec_check.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/query/newest_walk.hpp"
#include "storage/query/piece_query.hpp"
#include "storage/query/run_jobs.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/work_rows.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Limits the searches for a flow's previous run, and for a piece that ran.
constexpr int max_searched_runs = 1'000;
constexpr uint32_t max_explained_pieces = 10'000;

std::string stored_name(const table_view& view, const task_id& id) {
  return peek_name(get_spec(view, id).value_or(""));
}

/// Returns the names that lead from the outermost run to a task.
std::vector<std::string> steps_to(const table_view& view, task_id id) {
  std::vector<std::string> out;
  auto row = get_task(view, id);
  while (auto above = row ? get_parent(view, id, *row) : std::nullopt) {
    auto whole = job_of(id, *row);
    auto number = id.sequence - parts_of(whole, *above).first.sequence;
    out.push_back(row->in_run() ? stored_name(view, id)
                                : name_of_piece(*row, number));
    id = whole;
    row = std::move(above);
  }
  std::ranges::reverse(out);
  return out;
}

std::optional<task_id> follow_steps(const table_view& view, task_id id,
                                    const std::vector<std::string>& steps) {
  for (auto& step : steps) {
    auto row = get_task(view, id);
    if (!row || !row->has_job())
      return std::nullopt;
    std::optional<task_id> next;
    if (!row->job().flow())
      next = find_piece_by_path(view, id, *row, step);
    else if (auto jobs = run_jobs::read(view, id, *row))
      if (auto place = jobs->find(step))
        next = parts_of(id, *row).at(place.value());
    if (!next)
      return std::nullopt;
    id = *next;
  }
  return id;
}

/// Returns the last run before *run* with the same flow and owner.
std::optional<task_id> find_previous_run(const table_view& view, task_id run,
                                         const std::string& owner) {
  auto name = stored_name(view, run);
  const task_source runs{view, {task_list::all_runs}};
  for (auto i = 0; i < max_searched_runs; ++i) {
    auto found = runs.last_before(run);
    if (!found)
      break;
    run = found->first.id;
    if (auto& row = found->second; row.job().flow() && row.parent() == 0
                                   && row.owner() == owner
                                   && stored_name(view, run) == name)
      return run;
  }
  return std::nullopt;
}

/// @param where Names the work that had the key *before*.
std::string describe_difference(const proto::ReuseKey& before,
                                const proto::ReuseKey& now,
                                const std::string& where) {
  std::vector<std::string> parts;
  if (before.command() != now.command())
    parts.emplace_back("command");
  if (before.variables() != now.variables())
    parts.emplace_back("variables");
  if (before.environment() != now.environment())
    parts.emplace_back("environment");
  if (before.inputs() != now.inputs())
    parts.emplace_back("inputs");
  if (parts.empty())
    return "another version of Coppice has made the key in " + where;
  auto out = "its " + parts[0];
  for (size_t i = 1; i < parts.size(); ++i)
    out += (i + 1 < parts.size() ? ", " : " and ") + parts[i];
  return out
         + (out.ends_with('s') || parts.size() > 1 ? " differ from those in "
                                                   : " differs from that in ")
         + where;
}

/// Returns the key that a piece had before its job got new pieces.
proto::ReuseKey key_of_former_piece(const table_view& view, const task_id& id,
                                    const proto::TaskRow& row) {
  auto job = is_piece(row) ? get_parent(view, id, row) : std::nullopt;
  if (!job)
    return {};
  const id_range former{{id.product, id.binding, job->notes().old_first()},
                        job->notes().old_pieces()};
  auto number = id.sequence - parts_of(job_of(id, row), *job).first.sequence;
  auto other
    = number < former.count ? get_task(view, former.at(number)) : std::nullopt;
  return other && other->piece_name() == row.piece_name()
           ? get_work(view, former.at(number)).key()
           : proto::ReuseKey{};
}

std::string why_not_reused(const table_view& view, const task_id& id,
                           const proto::TaskRow& row,
                           const proto::WorkRow& work) {
  if (work.is_forced())
    return "it was forced to, by --fresh, --from or --only";
  auto& key = work.key();
  if (key.id().empty())
    return "it was retried with --keep-progress";
  auto earlier = work.has_earlier_key() ? work.earlier_key()
                                        : key_of_former_piece(view, id, row);
  if (!earlier.id().empty() && earlier.id() != key.id())
    return describe_difference(earlier, key, "this run before its retry");
  auto run = find_previous_run(view, outermost_of(view, id), row.owner());
  if (!run)
    return "the same work has not succeeded before, or its outputs are gone";
  auto where = to_string(*run);
  auto other = follow_steps(view, *run, steps_to(view, id));
  auto other_row = other ? get_task(view, *other) : std::nullopt;
  auto before = other_row ? get_work(view, *other) : proto::WorkRow{};
  if (!before.has_key())
    return "it is new: the previous run, " + where + ", has no such work";
  if (!before.key().id().empty() && before.key().id() != key.id())
    return describe_difference(before.key(), key, where);
  if (other_row->state() != proto::SUCCEEDED || before.has_indexed_ms())
    return "it had not succeeded in " + where;
  if (!valid_outputs(view, *other, *other_row))
    return "its outputs in " + where + " are gone";
  return "its outputs in " + where
         + " cannot be reused: it had a warning, or a user changed it";
}

/// Returns why a job or piece with a key ran; empty if it did not.
std::string explain_work(const table_view& view, const task_id& id) {
  auto row = get_task(view, id);
  auto work = get_work(view, id);
  if (!row || !work.has_key() || work.has_origin()
      || row->state() == proto::SKIPPED || row->reason() == proto::BAD_INPUT)
    return {};
  return (has_ended(row->state()) ? "ran because " : "runs because ")
         + why_not_reused(view, id, *row, work);
}

} // namespace

result<proto::FindWorkReply> find_work(const table_view& view,
                                       const proto::FindWorkRequest& x) {
  if (x.keys_size() > max_keys_to_find)
    return error{ec::invalid_argument, "a request may have at most "
                                         + std::to_string(max_keys_to_find)
                                         + " keys"};
  proto::FindWorkReply out;
  auto product = find_product(view, x.product());
  for (auto& key : x.keys()) {
    auto& item = *out.add_items();
    auto id = product && !key.empty() && key.size() <= max_work_key_bytes
                ? find_reusable(view, *product, key)
                : std::nullopt;
    auto row = id ? get_task(view, *id) : std::nullopt;
    // Anybody can compute the key of another owner's work.
    if (!row || row->owner() != x.owner())
      continue;
    *item.mutable_origin() = origin_of(view, *id, *row);
    if (auto tree = valid_outputs(view, *id, *row))
      *item.mutable_outputs() = std::move(*tree);
    if (auto last = get_attempt(view, *id, row->attempt()))
      item.set_result(last->result());
  }
  return out;
}

std::string explain_reuse(const table_view& view, const task_id& id) {
  if (auto work = get_work(view, id); work.has_origin()) {
    auto origin = to_attempt_key(work.origin().task(), 0).task;
    auto path = to_string(outermost_of(view, origin));
    for (auto& step : steps_to(view, origin))
      path += '/' + step;
    return "did not run: it has the outputs and the result of " + path;
  }
  auto row = get_task(view, id);
  if (!row || !row->job().has_turns())
    return explain_work(view, id);
  auto pieces = parts_of(id, *row);
  for (uint32_t i = 0; i < std::min(pieces.count, max_explained_pieces); ++i)
    if (auto text = explain_work(view, pieces.at(i)); !text.empty())
      return "its piece " + steps_to(view, pieces.at(i)).back() + ' ' + text;
  return {};
}

} // namespace coppice
