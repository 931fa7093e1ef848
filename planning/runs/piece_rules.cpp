// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/piece_rules.hpp"

#include "planning/runs/run_proposals.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/spelling.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/work_rows.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

namespace coppice {

namespace {

/// Returns whether a job has ended so that its followers count as complete.
bool has_ended_well(const proto::TaskRow& job) {
  return job.state() == proto::SUCCEEDED
         || (job.notes().may_fail() && has_ended(job.state())
             && job.state() != proto::SKIPPED);
}

/// Returns whether a piece has its outcome for the current round of its job.
bool has_current_outcome(const std::optional<proto::TaskRow>& piece,
                         const proto::TaskRow& job) {
  return piece && has_ended(piece->state()) && piece->wish() == proto::NO_WISH
         && (piece->round() == job.attempt() || !job.job().has_turns());
}

} // namespace

piece_rules::piece_rules(const table_view& view, const task_id& id,
                         const proto::TaskRow& row, const proto::TaskSpec& spec)
  : view_(view),
    row_(row),
    spec_(spec),
    pieces_(parts_of(id, row)) {
  if (row.notes().each().empty())
    return;
  auto run = get_parent(view, id, row).value_or(proto::TaskRow{});
  auto read = [&](uint32_t place) {
    auto job = parts_of(job_of(id, row), run).at(place);
    return source_job{job, get_task(view, job).value_or(proto::TaskRow{})};
  };
  std::vector<uint32_t> open{row.notes().each().begin(),
                             row.notes().each().end()};
  std::ranges::transform(open, std::back_inserter(sources_), read);
  while (sources_.size() > 1 && !open.empty()) {
    auto place = open.back();
    open.pop_back();
    if (earlier_.contains(place))
      continue;
    auto& job = earlier_.emplace(place, read(place)).first->second;
    auto& each = job.row.notes().each();
    open.insert(open.end(), each.begin(), each.end());
  }
}

std::optional<proto::PieceTurn> piece_rules::draft(uint32_t piece) const {
  auto id = pieces_.at(piece);
  auto own = get_task(view_, id);
  auto is_decided = has_current_outcome(own, row_);
  if ((own && !has_ended(own->state()))
      || (is_decided && (sources_.empty() || own->state() == proto::CANCELLED)))
    return std::nullopt;
  proto::PieceTurn out;
  out.set_piece(piece);
  for (size_t i = 0; i < sources_.size(); ++i)
    if (!add_source(i, out))
      return std::nullopt;
  auto is_same
    = own
      && has_same_sources(get_work(view_, id).sources(), out.work().sources());
  auto is_early = [&](auto& x) { return is_behind(x.second, piece); };
  if ((is_same && is_decided) || std::ranges::any_of(earlier_, is_early))
    return std::nullopt;
  out.set_anew(!is_same);
  if (is_same && !spec_.reuse() && own->state() == proto::SUCCEEDED) {
    out.set_keep(true);
    out.set_name(own->piece_name());
    out.clear_skipped();
    out.clear_error();
  }
  return out;
}

std::optional<proto::WorkOrigin> piece_rules::origin_in(const source_job& job,
                                                        uint32_t piece) const {
  auto id = parts_of(job.id, job.row).at(piece);
  auto row = get_task(view_, id);
  auto is_current = has_current_outcome(row, job.row);
  if (!is_current && !has_ended_well(job.row))
    return std::nullopt;
  return is_current && row->state() == proto::SUCCEEDED
           ? origin_of(view_, id, *row)
           : proto::WorkOrigin{};
}

bool piece_rules::is_behind(const source_job& job, uint32_t piece) const {
  auto& each = job.row.notes().each();
  if (has_ended(job.row.state()) || each.empty())
    return false;
  auto work = get_work(view_, parts_of(job.id, job.row).at(piece));
  return !std::ranges::equal(each, work.sources(), [&](auto place, auto& old) {
    auto now = origin_in(earlier_.at(place), piece);
    return now && now->attempt() == old.origin().attempt()
           && now->task().sequence() == old.origin().task().sequence();
  });
}

bool piece_rules::add_source(size_t index, proto::PieceTurn& out) const {
  auto& job = sources_[index];
  auto origin = origin_in(job, out.piece());
  if (!origin)
    return false;
  auto id = parts_of(job.id, job.row).at(out.piece());
  auto row = get_task(view_, id);
  auto& name = spec_.split().each(static_cast<int>(index));
  auto& source = *out.mutable_work()->add_sources();
  source.set_job(name);
  if (row && index == 0)
    out.set_name(row->piece_name());
  if (!origin->has_task()) {
    out.set_skipped(proto::FAILED_BEFORE);
    out.clear_error();
    return true;
  }
  *source.mutable_origin() = std::move(*origin);
  auto takes_files = [&](auto& x) { return x.is_each() && x.job() == name; };
  if (auto tree = valid_outputs(view_, id, *row))
    source.set_tree(tree->id());
  else if (out.skipped() == proto::REASON_UNSPECIFIED
           && std::ranges::any_of(spec_.exec().files().inputs(), takes_files)
           && get_task_files(view_, id).outputs_removed())
    refuse(out, "the outputs of job " + in_quotes(name)
                  + " were removed; to make them again: coppice retry RUN "
                  + "--from " + name);
  return true;
}

bool piece_rules::have_sources_ended() const {
  return std::ranges::all_of(sources_,
                             [](auto& x) { return has_ended(x.row.state()); });
}

bool piece_rules::is_abandoned() const {
  return std::cmp_not_equal(sources_.size(), spec_.split().each_size())
         || std::ranges::any_of(sources_, [this](auto& x) {
              return x.row.round() > row_.round()
                     || x.row.wish() != proto::NO_WISH
                     || x.row.job().pieces() != pieces_.count;
            });
}

proto::Reason piece_rules::why_skipped() const {
  if (is_abandoned())
    return proto::RETRY_REQUESTED;
  return std::ranges::all_of(sources_, has_ended_well, &source_job::row)
           ? proto::REASON_UNSPECIFIED
           : proto::FAILED_BEFORE;
}

} // namespace coppice
