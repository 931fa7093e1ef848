// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/run_graph.hpp"

#include "runtime/task/task_state.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

run_graph::run_graph(std::vector<rule> rules) : nodes_(rules.size()) {
  for (uint32_t i = 0; i < rules.size(); ++i) {
    for (auto before : rules[i].after)
      nodes_[before].followers.push_back(i);
    for (auto before : rules[i].each)
      nodes_[before].is_followed = true;
    nodes_[i].what = std::move(rules[i]);
  }
}

// -- modifiers ----------------------------------------------------------------

void run_graph::begin(const run_record& run, std::vector<job_record> records) {
  run_ = run;
  ready_.clear();
  open_ = nodes_.size();
  begun_ = 0;
  leaders_ = {};
  for (auto& x : nodes_) {
    x.now = standing::undecided;
    x.before = {};
    x.before[0] = static_cast<uint32_t>(x.what.after.size());
  }
  for (uint32_t i = 0; i < nodes_.size(); ++i) {
    auto& x = nodes_[i];
    x.record = records[i];
    begun_ += is_begun(x.record) ? 1 : 0;
    x.up_to_date = is_up_to_date(x);
    settle(x, judge(x));
    tally(i, 1);
  }
  for (uint32_t i = 0; i < nodes_.size(); ++i)
    review(i);
}

void run_graph::change(uint32_t job, const job_record& x) {
  auto& changed = nodes_[job];
  begun_ -= is_begun(changed.record) ? 1 : 0;
  begun_ += is_begun(x) ? 1 : 0;
  auto& last = nodes_.back();
  auto known = leaders_of(last);
  tally(job, -1);
  changed.record = x;
  tally(job, 1);
  std::set<uint32_t> open{job};
  auto tell = [&](uint32_t follower) {
    // What was decided in an earlier round may not count any more.
    if (coppice::has_ended(nodes_[follower].record.state))
      open.insert(follower);
    else
      review(follower);
  };
  while (!open.empty()) {
    auto at = open.extract(open.begin()).value();
    if (update(at) || at == job)
      for (auto follower : nodes_[at].followers)
        tell(follower);
    if (auto now = leaders_of(last); now != std::exchange(known, now))
      for (auto i = last.what.leading; i < nodes_.size(); ++i)
        tell(i);
  }
}

bool run_graph::update(uint32_t job) {
  auto& x = nodes_[job];
  auto up_to_date = is_up_to_date(x);
  tally(job, -1);
  auto differs = std::exchange(x.up_to_date, up_to_date) != up_to_date;
  auto now = judge(x);
  differs = differs || now != x.now;
  settle(x, now);
  tally(job, 1);
  review(job);
  return differs;
}

void run_graph::tally(uint32_t job, int sign) {
  if (job >= nodes_.back().what.leading)
    return;
  auto& x = nodes_[job];
  auto now = x.now == standing::live ? standing::undecided : x.now;
  leaders_.standings[static_cast<size_t>(now)] += sign;
  leaders_.outdated += x.up_to_date ? 0 : sign;
  leaders_.last_turn = std::max(leaders_.last_turn, x.record.round);
  auto& in_round = leaders_.rounds[x.record.last_run()];
  in_round += sign;
  if (in_round == 0)
    leaders_.rounds.erase(x.record.last_run());
}

std::vector<job_decision> run_graph::decide(size_t limit) {
  std::vector<job_decision> out;
  while (!ready_.empty() && out.size() < limit) {
    job_decision x;
    x.job = ready_.extract(ready_.begin()).value();
    is_decided(nodes_[x.job], x);
    out.push_back(x);
  }
  return out;
}

void run_graph::settle(node& x, standing now) {
  auto is_open = [](standing y) {
    return y == standing::undecided || y == standing::live;
  };
  open_ -= is_open(x.now) ? 1 : 0;
  open_ += is_open(now) ? 1 : 0;
  for (auto follower : x.followers) {
    --nodes_[follower].before[static_cast<size_t>(x.now)];
    ++nodes_[follower].before[static_cast<size_t>(now)];
  }
  x.now = now;
}

void run_graph::review(uint32_t job) {
  auto& x = nodes_[job];
  job_decision ignored;
  if (x.now == standing::undecided && is_decided(x, ignored))
    ready_.insert(job);
  else
    ready_.erase(job);
}

// -- rules --------------------------------------------------------------------

run_graph::summary run_graph::leaders_of(const node& x) const {
  summary out;
  if (x.what.leading == 0)
    return out;
  for (size_t i = 0; i < out.any.size(); ++i)
    out.any[i] = leaders_.standings[i] > 0;
  out.up_to_date = leaders_.outdated == 0;
  out.last_round = leaders_.rounds.rbegin()->first;
  out.last_turn = leaders_.last_turn;
  return out;
}

bool run_graph::follows(const node& x, standing what) const {
  auto i = static_cast<size_t>(what);
  return x.before[i] > 0 || leaders_of(x).any[i];
}

bool run_graph::is_begun(const job_record& x) const {
  return x.state != proto::TASK_STATE_UNSPECIFIED && x.reason != proto::LEFT_OUT
         && (!coppice::has_ended(x.state) || x.round == run_.round);
}

run_graph::standing run_graph::face_value(const node& x) {
  switch (x.record.state) {
    case proto::SUCCEEDED:
      return standing::good;
    case proto::SKIPPED:
      return x.record.reason == proto::LEFT_OUT     ? standing::good
             : x.record.reason == proto::NOT_NEEDED ? standing::unneeded
                                                    : standing::bad;
    default:
      return x.what.may_fail && x.record.reason != proto::REJECTED
                 && x.record.reason != proto::NOT_APPROVED
               ? standing::good
               : standing::bad;
  }
}

bool run_graph::is_up_to_date(const node& x) const {
  auto& own = x.record;
  if (!coppice::has_ended(own.state) || own.round < run_.anew
      || own.wish != proto::NO_WISH || face_value(x) == standing::bad)
    return false;
  auto all = leaders_of(x);
  if (!all.up_to_date
      || (x.what.has_attempts_in_key ? all.last_turn : all.last_round)
           > own.round)
    return false;
  // A row may have changed in a cell that only this job reads.
  if (std::ranges::any_of(x.what.each, [&](uint32_t i) {
        return nodes_[i].record.pieces_round > own.round;
      }))
    return false;
  return std::all_of(x.what.after.begin(), x.what.after.end(), [&](uint32_t i) {
    auto& job = nodes_[i].record;
    return nodes_[i].up_to_date
           && (x.what.has_attempts_in_key ? job.round : job.last_run())
                <= own.round;
  });
}

run_graph::standing run_graph::judge(const node& x) const {
  auto& own = x.record;
  if (own.state == proto::TASK_STATE_UNSPECIFIED)
    return standing::undecided;
  if (!coppice::has_ended(own.state))
    return standing::live;
  auto counts = own.round == run_.round || x.up_to_date
                || (run_.only && own.wish == proto::NO_WISH);
  return own.round >= run_.anew && counts ? face_value(x) : standing::undecided;
}

bool run_graph::is_wait_over(const node& x) const {
  auto& own = x.record;
  auto has_begun = [&](uint32_t i) {
    auto& job = nodes_[i].record;
    // If that job ends with the same outputs, a success of *x* still counts.
    auto may_stay = job.is_compared && own.state == proto::SUCCEEDED
                    && own.wish == proto::NO_WISH;
    return job.state == proto::LEASED && job.round == run_.round && !may_stay
           && std::ranges::count(x.what.each, i) > 0;
  };
  auto live = x.before[static_cast<size_t>(standing::live)];
  auto begun
    = x.what.each.empty() ? 0 : std::ranges::count_if(x.what.after, has_begun);
  return !follows(x, standing::undecided) && std::cmp_equal(live, begun);
}

bool run_graph::goes_on(const node& x) const {
  auto& own = x.record;
  auto& each = x.what.each;
  auto failed = own.state == proto::FAILED || own.state == proto::CANCELLED
                || own.state == proto::TIMED_OUT;
  // With `each`, every piece is compared with the pieces that it follows.
  auto has_pieces = !each.empty() && coppice::has_ended(own.state)
                    && own.reason != proto::LEFT_OUT && is_wait_over(x);
  auto may = own.wish == proto::GO_ON
             || ((failed || has_pieces) && own.wish == proto::NO_WISH);
  return may && own.round >= run_.anew && leaders_of(x).last_round <= own.round
         && std::ranges::all_of(x.what.after, [&](uint32_t i) {
              return nodes_[i].record.last_run() <= own.round
                     || std::ranges::count(each, i) > 0;
            });
}

bool run_graph::is_decided(const node& x, job_decision& out) const {
  auto skip = [&out](proto::Reason why) {
    out.skipped = why;
    return true;
  };
  auto over = is_wait_over(x);
  auto bad = follows(x, standing::bad);
  out.anew = !goes_on(x);
  if (!x.what.each.empty()) {
    auto has = [&](standing what) {
      return std::ranges::any_of(
        x.what.each, [&](uint32_t i) { return nodes_[i].now == what; });
    };
    if (run_.cancelled)
      return skip(proto::CANCEL_REQUESTED);
    if (!over)
      return false;
    if (has(standing::bad))
      return skip(proto::FAILED_BEFORE);
    if (has(standing::unneeded))
      return skip(proto::NOT_NEEDED);
  }
  if (x.what.run_if == proto::ALWAYS)
    return over && (run_.cancelled_now ? skip(proto::CANCEL_REQUESTED) : true);
  if (run_.cancelled)
    return skip(proto::CANCEL_REQUESTED);
  // Whether an earlier outcome counts is known once all before it have ended.
  if (!over && x.record.state != proto::TASK_STATE_UNSPECIFIED)
    return false;
  switch (x.what.run_if) {
    case proto::NONE_FAILED:
      return bad ? skip(proto::FAILED_BEFORE) : over;
    case proto::ANY_SUCCEEDED:
      if (follows(x, standing::good))
        return true;
      return over && skip(bad ? proto::FAILED_BEFORE : proto::NOT_NEEDED);
    case proto::ANY_FAILED:
      return bad || (over && skip(proto::NOT_NEEDED));
    case proto::ALL_ENDED:
      return over;
    default:
      if (bad)
        return skip(proto::FAILED_BEFORE);
      return over
             && (!follows(x, standing::unneeded) || skip(proto::NOT_NEEDED));
  }
}

// -- properties ---------------------------------------------------------------

std::vector<uint32_t> run_graph::later_steps(uint32_t job, size_t limit) const {
  std::vector<uint32_t> out;
  std::set<uint32_t> open;
  for (auto at = job; out.size() < limit; out.push_back(at)) {
    for (auto follower : nodes_[at].followers)
      if (auto& each = nodes_[follower].what.each;
          !each.empty() && std::ranges::max(each) == at)
        open.insert(follower);
    if (open.empty())
      break;
    at = open.extract(open.begin()).value();
  }
  return out;
}

std::vector<uint32_t> run_graph::failed() const {
  std::vector<uint32_t> out;
  for (uint32_t i = 0; i < nodes_.size(); ++i)
    if (nodes_[i].now == standing::bad
        && nodes_[i].record.state != proto::SKIPPED)
      out.push_back(i);
  return out;
}

} // namespace coppice
