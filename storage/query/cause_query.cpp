// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/cause_query.hpp"

#include "runtime/lease/cause.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/task/reason_text.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "storage/query/gang_query.hpp"
#include "storage/query/piece_query.hpp"
#include "storage/rows/approval_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of pieces or jobs to search when no row records which one
/// failed first.
constexpr size_t max_searched_parts = 2'000;

using found_part = std::optional<std::pair<task_id, proto::TaskRow>>;

/// Returns the part that failed first or, for a job that was stopped, one that
/// was running.
found_part find_failed_part(const table_view& view, const task_id& id,
                            const proto::TaskRow& whole) {
  auto parts = parts_of(id, whole);
  task_id first{id.product, id.binding, whole.job().first_failed()};
  if (auto row = parts.contains(first) ? get_task(view, first) : std::nullopt;
      row && has_failed(row->state()))
    return {{first, std::move(*row)}};
  found_part out;
  size_t rows = 0;
  auto consider = [&](const task_id& part, const proto::TaskRow& row) {
    auto was_stopped = row.state() == proto::CANCELLED && row.attempt() > 0;
    if (parts.contains(part)
        && (has_failed(row.state()) || (was_stopped && !out)))
      out = {part, row};
    return parts.contains(part) && !has_failed(row.state())
           && ++rows < max_searched_parts;
  };
  if (whole.job().flow()) {
    for_each_task(view, parts.before(), id.product, consider);
    return out;
  }
  for (auto& part : get_listed(view, task_list::failed_pieces, parts.before(),
                               parts.last(), max_searched_parts))
    if (auto row = get_task(view, part); row && !consider(part, *row))
      break;
  return out;
}

std::optional<proto::Cause> cause_of_parts(const table_view& view,
                                           const task_id& id,
                                           const proto::TaskRow& whole) {
  auto found = find_failed_part(view, id, whole);
  if (!found)
    return std::nullopt;
  auto& [part, row] = *found;
  auto number = part.sequence - parts_of(id, whole).first.sequence;
  auto step = is_piece(row) ? name_of_piece(row, number)
                            : peek_name(get_spec(view, part).value_or(""));
  proto::TaskLease piece;
  if (row.piece_name().empty())
    spec_reader{}.describe_piece(view, part, piece);
  return cause_in_part({to_string(id), step, is_piece(row), piece.item()},
                       find_any_cause(view, part, row));
}

std::string canceller_of(const table_view& view, const task_id& id,
                         const proto::TaskRow& row) {
  auto all = actions_on(view, id, row);
  auto last = all.empty() ? proto::TaskAction{} : *all.rbegin();
  return last.kind() == proto::TaskAction::CANCELLED && !last.by().empty()
           ? last.by()
           : "somebody";
}

/// Describes why a task ended, without looking at its pieces or jobs. *last* is
/// its last attempt.
std::string describe_end(const table_view& view, const task_id& id,
                         const proto::TaskRow& row,
                         const proto::Attempt& last) {
  if (row.reason() == proto::REJECTED)
    return describe_decision(last_decision_on(row));
  if (row.reason() == proto::NOT_APPROVED)
    return describe(row.reason());
  auto is_late = row.state() == proto::TIMED_OUT;
  if (!has_failed(row.state()) || (is_late && row.job().flow())) {
    auto late = describe_late_run(view, id, row);
    if (late.empty())
      return canceller_of(view, id, row) + " cancelled it";
    return row.attempt() == 0 ? late + ", before this job began" : late;
  }
  return is_late && last.outcome() != proto::TIMED_OUT
           ? "it timed out while it waited"
           : describe_failure(last);
}

} // namespace

google::protobuf::RepeatedPtrField<proto::TaskAction>
actions_on(const table_view& view, const task_id& id,
           const proto::TaskRow& row) {
  auto out = row.actions();
  if (auto parent = get_parent(view, id, row))
    for (auto& x : actions_on(view, job_of(id, row), *parent))
      // A part that had ended was not affected.
      if (!has_ended(row.state())
          || x.at_ms() <= row.changed_ms() + row.changed_shift_ms())
        *out.Add() = x;
  std::stable_sort(out.begin(), out.end(),
                   [](auto& x, auto& y) { return x.at_ms() < y.at_ms(); });
  return out;
}

std::string describe_late_run(const table_view& view, task_id id,
                              proto::TaskRow row) {
  std::string out;
  for (;;) {
    if (row.job().flow() && row.reason() == proto::TOTAL_TIMEOUT) {
      auto total = read_rules(view, id, row).timeouts().total();
      out
        = "the run timed out after " + format_duration(to_milliseconds(total));
    }
    auto parent = get_parent(view, id, row);
    if (!parent)
      return out;
    id = job_of(id, row);
    row = std::move(*parent);
  }
}

proto::Cause find_any_cause(const table_view& view, const task_id& id,
                            const proto::TaskRow& row) {
  // The attempts of a skipped job are of earlier rounds.
  auto number = row.state() == proto::SKIPPED ? 0 : row.attempt();
  auto last = get_attempt(view, id, number).value_or(proto::Attempt{});
  // So are those of a job that was not approved.
  if (row.cancel_requested()
      && (row.reason() == proto::REJECTED
          || row.reason() == proto::NOT_APPROVED)) {
    number = 0;
    last.Clear();
  }
  if (last.has_cause())
    return last.cause();
  if (row.has_job() && number != 0 && row.reason() != proto::BAD_INPUT)
    if (auto out = cause_of_parts(view, id, row))
      return *out;
  if (auto out = row.state() == last.outcome() && has_failed(row.state())
                   ? cause_in_gang(view, id, row, last)
                   : std::nullopt)
    return *out;
  return cause_in_attempt(to_string(id), last,
                          describe_end(view, id, row, last));
}

proto::Cause find_cause(const table_view& view, const task_id& id,
                        const proto::TaskRow& row) {
  auto is_late = [&] {
    return has_ended(row.state()) && row.parent() != 0
           && row.reason() == proto::CANCEL_REQUESTED
           && !describe_late_run(view, id, row).empty();
  };
  return has_failed(row.state()) || row.reason() == proto::REJECTED || is_late()
           ? find_any_cause(view, id, row)
           : proto::Cause{};
}

} // namespace coppice
