// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/job_ends.hpp"

#include "runtime/task/result_list.hpp"
#include "storage/rows/approval_rows.hpp"
#include "storage/rows/spec_reader.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace coppice {

namespace {

/// Limits the search in `why_result_is_missing`, which delays other runs.
constexpr uint32_t max_searched_pieces = 100'000;

/// Returns why a distributed job has no result; empty if no piece produced one.
/// The state machine reads only as many pieces as fit into a result list.
std::string why_result_is_missing(const table_view& view,
                                  const id_range& pieces) {
  if (pieces.count > max_searched_pieces)
    return "the job has too many pieces for a list of their results";
  for (uint32_t i = 0; i < pieces.count; ++i) {
    auto row = get_task(view, pieces.at(i));
    auto last
      = row ? get_attempt(view, pieces.at(i), row->attempt()) : std::nullopt;
    if (last && last->outcome() == proto::SUCCEEDED
        && !(last->result().empty() && last->result_lost().empty()))
      return std::string{results_too_large};
  }
  return {};
}

/// For a run, returns the reason of its first rejected job.
std::string reason_of_rejection(const table_view& view, const task_id& id,
                                const proto::TaskRow& row) {
  auto jobs = row.job().flow() ? parts_of(id, row) : id_range{};
  auto own = last_decision_on(row);
  for (uint32_t i = 0;
       own.kind() != proto::TaskAction::REJECTED && i < jobs.count; ++i)
    if (auto job = get_task(view, jobs.at(i));
        job && job->reason() == proto::REJECTED)
      return reason_of_rejection(view, jobs.at(i), *job);
  return own.what();
}

} // namespace

job_end_reader end_reader(const table_view& view, const id_range& jobs) {
  return [&view, jobs](uint32_t place, bool with_result) -> job_end {
    auto id = jobs.at(place);
    auto row = get_task(view, id);
    if (!row)
      return {};
    auto last = with_result && row->state() == proto::SUCCEEDED
                  ? get_attempt(view, id, row->attempt())
                  : std::nullopt;
    job_end out{.state = row->state(), .id = to_string(id)};
    out.is_rejected = row->reason() == proto::REJECTED;
    if (out.is_rejected)
      out.result = reason_of_rejection(view, id, *row);
    if (row->has_job() && !row->job().flow())
      out.read_split = [&view, id] {
        return spec_reader{}.read(view, id).value_or(proto::TaskSpec{}).split();
      };
    if (!last)
      return out;
    out.result = last->result();
    out.result_lost = last->result_lost();
    if (out.result.empty() && out.result_lost.empty() && row->has_job()
        && !row->job().flow())
      out.result_lost = why_result_is_missing(view, parts_of(id, *row));
    return out;
  };
}

} // namespace coppice
