// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/run_planner.hpp"

#include "planning/runs/job_digests.hpp"
#include "runtime/refusal.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "storage/rows/spec_reader.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of jobs decided for one run before the planner moves on to
/// the next run.
constexpr size_t max_jobs_per_visit = 200;

/// Approximate limit on the rows and bytes that one call of `next` handles, to
/// keep read transactions short.
constexpr batch_limit max_work{10'000, size_t{1} << 20};

run_record to_record(const proto::TaskRow& x) {
  return {x.attempt(), x.job().anew(), x.job().only(), x.cancel_requested(),
          x.job().cancel_now()};
}

proto::FinishCommand::Item make_too_late_end(const run_proposals& of) {
  // A node that starts triggers itself reports the error, not the reason.
  auto out = of.fail(proto::TOO_LATE, "too_late", "no job started in time");
  out.set_outcome(proto::SKIPPED);
  return out;
}

} // namespace

run_planner::run_planner(const run_limits& limits)
  : limits_(limits),
    makers_(limits.max_payload_bytes),
    pieces_(limits.batch, limits.waiting_pieces),
    turns_(limits.batch, limits.window),
    ends_(limits.batch, limits.window) {
  // nop
}

// -- modifiers ----------------------------------------------------------------

void run_planner::begin(const table_view& view) {
  constexpr auto last = std::numeric_limits<uint32_t>::max();
  task_id end{last, last, std::numeric_limits<uint64_t>::max()};
  for (auto& id : get_listed(view, task_list::runs, {}, end,
                             std::numeric_limits<size_t>::max())) {
    unread_.insert(id);
    changed(id, 0);
  }
}

void run_planner::changed(const task_id& run, uint64_t job) {
  pieces_.enqueue({run.product, run.binding, job});
  auto& x = runs_[run];
  if (job == 0) {
    x.graph.reset();
    makers_.erase(run);
  } else if (x.graph) {
    x.touched.insert(static_cast<uint32_t>(job - x.jobs.first.sequence));
  }
  enqueue(run, x);
}

void run_planner::changed(const proto::RunNews& x) {
  auto run = to_attempt_key(x.run(), 0).task;
  if (x.pieces().empty())
    return changed(run, x.job());
  pieces_.changed(run, {run.product, run.binding, x.job()},
                  {x.pieces().data(), static_cast<size_t>(x.pieces_size())});
}

run_plan run_planner::next(const table_view& view) {
  run_plan out;
  work_ = {};
  for (auto n = limits_.batch.items;
       n > 0 && !postponed_.empty() && !ends_.is_full(); --n) {
    if (auto run = runs_.find(postponed_.back()); run != runs_.end())
      enqueue(run->first, run->second);
    postponed_.pop_back();
  }
  auto waits = [&out] {
    return out.late.size() + static_cast<size_t>(out.queued.items_size());
  };
  while (has_room() && waits() < limits_.batch.items && !view.failure()) {
    auto id = take_next();
    if (!id)
      break;
    plan(view, *id, out);
    if (view.failure()) {
      out.unreadable = id;
      auto& run = runs_[*id];
      run.graph.reset();
      makers_.erase(*id);
      if (!has_places(*id, run))
        step_aside(*id, run);
    }
  }
  if (!view.failure())
    out.unreadable = pieces_.next(view, out.pieces);
  out.queries = foreign_.take_queries(view);
  out.turns = turns_.take(out.turns_size);
  for (auto& x : ends_.take(out.ends_size)) {
    if (!x.item.again())
      out.ended.push_back(std::move(x.news));
    *out.ends.add_items() = std::move(x.item);
  }
  out.more = has_more();
  return out;
}

std::vector<std::pair<task_id, uint64_t>>
run_planner::turns_answered(const std::vector<job_turn>& turns,
                            const batch_size& size, const proto::Reply& reply) {
  turns_.answered(size);
  std::vector<std::pair<task_id, uint64_t>> again;
  auto& items = reply.submit().items();
  auto item = items.begin();
  for (auto& x : turns) {
    if (auto run = runs_.find(x.run);
        run != runs_.end() && run->second.unanswered > 0)
      --run->second.unanswered;
    if (item == items.end()) {
      again.emplace_back(x.run, job_of_turn(x));
      continue;
    }
    auto& why = (item++)->error();
    auto code = code_of(why);
    if (why.code() == 0) {
      // `overdue` checks whether a job that always runs starts in time, and the
      // jobs in `each` change while their followers wait.
      if (x.turn.always() || x.turn.has_notes())
        changed(x.run, job_of_turn(x));
    } else if (code == ec::invalid_argument && !x.spec.empty()) {
      job_turn failure{x.run, x.turn, {}};
      refuse(failure.turn, why.message());
      push(std::move(failure));
    } else {
      // A conflict means that the run has changed, so all of it is read again.
      again.emplace_back(x.run, code == ec::conflict ? 0 : job_of_turn(x));
    }
  }
  return again;
}

std::vector<task_id> run_planner::overdue(const table_view& view,
                                          const group_time& now) {
  std::vector<task_id> out;
  for (auto& [id, run] : runs_) {
    if (!run.graph)
      continue;
    check_wait(view, id, run, now);
    auto& row = run.row;
    if (run.is_held || row.job().queued_ms() != 0 || !has_places(id, run))
      continue;
    if (run.timeout_ms > 0 && !row.cancel_requested()
        && now.state_ms - row.first_leased_ms() >= run.timeout_ms)
      out.push_back(id);
    for (auto place : run.always) {
      auto state = run.graph->record(place).state;
      if (state == proto::TASK_STATE_UNSPECIFIED || has_ended(state))
        continue;
      auto job = get_task(view, run.jobs.at(place));
      if (!job || job->state() != proto::WAITING)
        continue;
      auto spec = read_rules(view, run.jobs.at(place), *job);
      auto total = to_milliseconds(spec.timeouts().total()).count();
      if (total > 0 && now.state_ms - job->first_leased_ms() >= total)
        out.push_back(run.jobs.at(place));
    }
  }
  out.resize(std::min(out.size(), limits_.batch.items));
  return out;
}

bool run_planner::has_more() const {
  return turns_.has_batch() || ends_.has_batch()
         || (!waiting_.empty() && !turns_.is_full())
         || (!postponed_.empty() && !ends_.is_full()) || foreign_.has_query()
         || pieces_.has_more();
}

bool run_planner::has_room() const {
  // Ends that wait for the cluster group must not delay the start of jobs.
  return !work_.has_reached(max_work) && !turns_.is_full()
         && !(ends_.is_full() && ends_.has_batch());
}

uint64_t run_planner::job_of_turn(const job_turn& x) const {
  auto run = runs_.find(x.run);
  return run == runs_.end() || !run->second.graph
           ? 0
           : run->second.jobs.at(x.turn.job()).sequence;
}

// -- one run ------------------------------------------------------------------

std::vector<run_graph::rule> run_planner::rules_of(const task_id& id,
                                                   const job_maker& maker,
                                                   live_run& run) {
  // A run is read before the runs inside it, whose ids are higher.
  auto above = run.row.in_run() ? runs_.find(job_of(id, run.row)) : runs_.end();
  run.fault = above == runs_.end() ? nullptr : above->second.fault;
  if (run.fault)
    return {};
  auto rules = maker.rules();
  if (rules && rules.value().size() == run.jobs.count)
    return std::move(rules.value());
  auto is_damaged = rules || !maker.run().has_flow();
  run.fault = std::make_shared<const std::string>(
    is_damaged ? "the stored flow of this run is damaged"
               : rules.error().message);
  return {};
}

job_record run_planner::read_job(const table_view& view, const task_id& id,
                                 const proto::TaskRow& row) {
  if (row.job().has_turns())
    pieces_.changed(job_of(id, row), id);
  job_record out{row.state(), row.reason(), row.round(), row.wish()};
  // See `piece_rules::is_abandoned`.
  if (row.state() == proto::SKIPPED && row.reason() == proto::RETRY_REQUESTED
      && row.wish() == proto::NO_WISH)
    out.wish = proto::GO_ON;
  out.pieces_round = row.notes().pieces_round();
  out.is_compared = !row.notes().last_end().empty();
  if (out.is_compared)
    out.same_since = round_of_outcome(view, id, row);
  return out;
}

void run_planner::load(const table_view& view, const task_id& id,
                       live_run& run) {
  auto maker = makers_.get(view, id, work_.bytes);
  run.jobs = parts_of(id, run.row);
  work_.items += run.jobs.count;
  auto rules = rules_of(id, *maker, run);
  run.turns = 0;
  run.always.clear();
  for (uint32_t i = 0; i < rules.size(); ++i)
    if (rules[i].run_if == proto::ALWAYS)
      run.always.push_back(i);
  run.graph.emplace(std::move(rules));
  std::vector<job_record> records(run.graph->size());
  for_each_task(view, run.jobs.before(), id.product, [&](auto& job, auto& row) {
    if (run.fault || !run.jobs.contains(job))
      return false;
    records[job.sequence - run.jobs.first.sequence] = read_job(view, job, row);
    return true;
  });
  run.graph->begin(to_record(run.row), std::move(records));
  run.touched.clear();
  if (run.fault)
    makers_.erase(id);
  else if (run.places.empty() && !run.row.in_run())
    set_places(maker->run(), run);
  auto rules_of_run = maker->run().has_flow() ? read_rules(view, id, run.row)
                                              : proto::TaskSpec{};
  run.timeout_ms = to_milliseconds(rules_of_run.timeouts().total()).count();
  run.attempts = std::max(rules_of_run.retry().attempts(), 1u);
  was_read(id);
}

void run_planner::refresh(const table_view& view, const task_id& id,
                          proto::TaskRow row, live_run& run) {
  auto before = std::exchange(run.row, std::move(row));
  if (run.row.job().renewed() != before.job().renewed())
    leave_places(id, run);
  if (run.row.attempt() != before.attempt())
    run.is_dropped = false;
  if (run.row.attempt() != 1 || run.row.cancel_requested())
    run.start = start_deadline_state::settled;
  // The tables may be ahead of the calls of `changed`, and a new round may have
  // a different spec.
  if (run.row.attempt() != before.attempt()
      || run.row.cancel_requested() != before.cancel_requested()) {
    run.graph.reset();
    makers_.erase(id);
  }
  run.is_held = are_parts_held(view, id, run.row);
  if (!run.graph)
    return load(view, id, run);
  for (auto place : std::exchange(run.touched, {})) {
    if (place >= run.graph->size())
      continue;
    auto job = get_task(view, run.jobs.at(place));
    auto now = job ? read_job(view, run.jobs.at(place), *job) : job_record{};
    // A job with piece turns reports often, and `change` repeats decisions.
    if (now.state != proto::LEASED || now != run.graph->record(place))
      run.graph->change(place, now);
  }
}

void run_planner::plan(const table_view& view, const task_id& id,
                       run_plan& out) {
  ++work_.items;
  auto found = runs_.find(id);
  if (found == runs_.end())
    return;
  auto& run = found->second;
  run.is_waiting = false;
  auto row = get_task(view, id);
  if (!row || !row->job().flow() || row->state() != proto::LEASED)
    return forget(found);
  refresh(view, id, std::move(*row), run);
  if (run.within_ms > 0)
    check_within(view, id, run, get_time(view));
  if (view.failure())
    return;
  if (!take_places(view, id, run))
    return plan_wait(view, id, run, out);
  if (run.start == start_deadline_state::late)
    return out.late.push_back(id);
  if (run.is_held)
    return;
  plan_turns(view, id, run);
  auto live = run.row.job().waiting() + run.row.job().leased();
  if (run.fault ? live == 0 : run.graph && run.graph->has_ended())
    plan_end(view, id, run);
}

void run_planner::plan_turns(const table_view& view, const task_id& id,
                             live_run& run) {
  for (size_t n = 0; n == 0 || (n < max_jobs_per_visit && has_room()); ++n) {
    if (!run.graph)
      return;
    auto decided = run.graph->decide(1);
    if (decided.empty())
      return;
    if (run.row.reason() == proto::TOO_LATE)
      decided.front().skipped = proto::TOO_LATE;
    auto maker = makers_.get(view, id, work_.bytes);
    auto turn = run_proposals{view, id, run.row, *maker}.make_turn(
      *run.graph, decided.front(), work_.bytes);
    if (view.failure())
      return;
    push(std::move(turn));
    // The spec is not needed again until the run ends, which may be far off.
    if (++run.turns == run.jobs.count)
      makers_.erase(id);
  }
  enqueue(id, run);
}

void run_planner::plan_end(const table_view& view, const task_id& id,
                           const live_run& run) {
  if (ends_.is_full())
    return postponed_.push_back(id);
  auto maker = makers_.get(view, id, work_.bytes);
  run_proposals of{view, id, run.row, *maker};
  planned_end x;
  auto is_cancelled = run.row.cancel_requested();
  if (is_cancelled && run.row.reason() == proto::TOO_LATE && !run.row.in_run())
    x.item = make_too_late_end(of);
  else if (run.is_dropped && !is_cancelled)
    x.item = of.end_as(proto::SKIPPED, proto::OVERLAPPED);
  else if (run.fault && !is_cancelled)
    x.item = of.fail(proto::BAD_INPUT, "bad_input", *run.fault);
  else if (run.graph)
    x.item = of.make_end(run.attempts, run.graph->failed());
  x.news = of.describe(x.item);
  auto bytes = std::max(x.item.ByteSizeLong(), x.news.ByteSizeLong());
  if (!view.failure())
    ends_.push(std::move(x), bytes);
}

void run_planner::push(job_turn x) {
  if (auto run = runs_.find(x.run); run != runs_.end())
    ++run->second.unanswered;
  auto bytes = x.spec.size() + x.turn.ByteSizeLong();
  turns_.push(std::move(x), bytes);
}

void run_planner::enqueue(const task_id& id, live_run& run) {
  if (!std::exchange(run.is_waiting, true))
    waiting_[id.product].push_back(id);
}

void run_planner::was_read(const task_id& id) {
  if (unread_.erase(id) == 0 || !unread_.empty())
    return;
  for (auto& [other, run] : runs_)
    if (!has_places(other, run) || run.row.job().queued_ms() != 0)
      enqueue(other, run);
}

void run_planner::forget(run_map::iterator run) {
  auto id = run->first;
  leave_places(id, run->second);
  makers_.erase(id);
  runs_.erase(run);
  was_read(id);
}

std::optional<task_id> run_planner::take_next() {
  if (waiting_.empty())
    return std::nullopt;
  auto product = waiting_.upper_bound(last_product_);
  if (product == waiting_.end())
    product = waiting_.begin();
  last_product_ = product->first;
  auto& runs = product->second;
  auto next = runs.front();
  runs.pop_front();
  if (runs.empty())
    waiting_.erase(product);
  return next;
}

} // namespace coppice
