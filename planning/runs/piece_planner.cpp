// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/piece_planner.hpp"

#include "runtime/task/task_state.hpp"
#include "storage/rows/dependency_rows.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_unanswered_batches = 32;

} // namespace

bool are_parts_held(const table_view& view, task_id id, proto::TaskRow row) {
  while (!row.paused() && !holds_parts_back(row)) {
    auto above = get_parent(view, id, row);
    if (!above)
      return false;
    id = job_of(id, row);
    row = std::move(*above);
  }
  return true;
}

// -- modifiers ----------------------------------------------------------------

void piece_planner::changed(const task_id& run, const task_id& job,
                            std::span<const uint32_t> pieces) {
  jobs_.try_emplace(job, live_job{run});
  enqueue(job, pieces);
  enqueue_followers(job, pieces);
}

void piece_planner::enqueue(const task_id& id,
                            std::span<const uint32_t> pieces) {
  auto found = jobs_.find(id);
  if (found == jobs_.end())
    return;
  auto& job = found->second;
  if (job.cursor)
    for (auto piece : pieces)
      job.cursor->changed(piece);
  if (!std::exchange(job.is_queued, true))
    queue_.push_back(id);
}

std::optional<task_id> piece_planner::next(const table_view& view,
                                           std::vector<piece_batch>& out) {
  // A few slices at a time keep the read transaction short.
  for (size_t work = 0; work < 4 * batch_.items && has_more(); ++work) {
    auto id = queue_.front();
    queue_.pop_front();
    auto& job = jobs_.at(id);
    job.is_queued = false;
    auto row = get_task(view, id);
    auto is_open = row && row->state() == proto::LEASED
                   && row->job().has_turns() && !row->job().closed();
    if (is_open)
      work += visit(view, id, job, *row, out);
    if (view.failure()) {
      job.cursor.reset();
      return job.run;
    }
    if (!is_open) {
      set_sources(id, job, {});
      jobs_.erase(id);
    }
  }
  return std::nullopt;
}

proto::Command piece_planner::complete(const table_view& view,
                                       piece_batch x) const {
  if (auto job = jobs_.find(x.job);
      job != jobs_.end() && job->second.cursor
      && job->second.cursor->round() == x.command.round())
    job->second.cursor->complete(view, x);
  proto::Command out;
  *out.mutable_piece_turns()->add_jobs() = std::move(x.command);
  return out;
}

bool piece_planner::answered(const task_id& job, uint32_t round,
                             const proto::Outcome& outcome) {
  --unanswered_;
  if (auto found = jobs_.find(job); found != jobs_.end())
    if (auto& cursor = found->second.cursor; cursor && cursor->round() == round)
      cursor->answered();
  auto& said = outcome.piece_turns().jobs();
  if (said.empty() || said[0].has_error() || !said[0].refused().empty())
    return false;
  enqueue(job);
  return true;
}

bool piece_planner::has_more() const {
  return !queue_.empty() && unanswered_ < max_unanswered_batches;
}

// -- one job ------------------------------------------------------------------

size_t piece_planner::visit(const table_view& view, const task_id& id,
                            live_job& job, const proto::TaskRow& row,
                            std::vector<piece_batch>& out) {
  auto is_new = !job.cursor || job.cursor->round() != row.attempt();
  auto& cursor = is_new ? job.cursor.emplace(id, row.attempt(), batch_, window_)
                        : *job.cursor;
  cursor.read_spec(view, row);
  const piece_rules rules{view, id, row, cursor.spec()};
  if (is_new) {
    std::vector<task_id> sources;
    for (auto& x : rules.sources())
      sources.push_back(x.id);
    set_sources(id, job, std::move(sources));
  }
  auto work = cursor.advance(rules, end_of_sources(rules, row.job().pieces()));
  if (work > 0)
    enqueue_followers(id);
  auto batch = are_parts_held(view, id, row)
                 ? std::nullopt
                 : cursor.next(view, row, rules, work);
  if (batch && !view.failure()) {
    ++unanswered_;
    out.push_back(std::move(*batch));
  } else if (work > 0) {
    enqueue(id);
  }
  return work;
}

uint32_t piece_planner::end_of_sources(const piece_rules& rules,
                                       uint32_t count) const {
  if (rules.is_abandoned())
    return 0;
  for (auto& x : rules.sources()) {
    // A closed job gives no more turns.
    if (has_ended(x.row.state()) || x.row.job().closed())
      continue;
    auto job = jobs_.find(x.id);
    if (job == jobs_.end() || !job->second.cursor)
      return 0;
    count = std::min(count, job->second.cursor->position());
  }
  return count;
}

void piece_planner::enqueue_followers(const task_id& id,
                                      std::span<const uint32_t> pieces) {
  if (auto found = followers_.find(id); found != followers_.end())
    for (auto& follower : found->second)
      enqueue(follower, pieces);
}

void piece_planner::set_sources(const task_id& id, live_job& job,
                                std::vector<task_id> xs) {
  for (auto& old : job.sources)
    if (followers_[old].erase(id); followers_[old].empty())
      followers_.erase(old);
  job.sources = std::move(xs);
  for (auto& source : job.sources)
    followers_[source].insert(id);
}

} // namespace coppice
