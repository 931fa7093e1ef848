// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/quarantine.hpp"

#include "runtime/text/duration.hpp"

#include <algorithm>
#include <iterator>

namespace coppice {

quarantine::quarantine(quarantine_limits limits) : limits_(limits) {
  // nop
}

// -- modifiers ----------------------------------------------------------------

bool quarantine::failed(const failure& x, size_t workers, time_point now) {
  if (limits_.failures == 0)
    return false;
  auto i = records_.find(x.node);
  auto is_trial = i != records_.end() && i->second.trial == x.task;
  if (is_trial)
    i->second.trial.reset();
  if (x.ran_for > limits_.fast || bad_tasks_.contains(x.task) || blame_job(x))
    return false;
  if (is_trial) {
    i->second.evidence.back().why = x.why;
    close(i->second, std::min(2 * i->second.backoff, limits_.backoff_max), now);
    return false;
  }
  if (!add_evidence(x))
    return false;
  auto& bad = records_.at(x.node);
  if (bad.backoff.count() > 0 || bad.evidence.size() < limits_.failures
      || !may_close(workers))
    return false;
  ++quarantined_;
  close(bad, limits_.backoff_min, now);
  return true;
}

bool quarantine::succeeded(const std::string& node) {
  failed_jobs_.erase(node);
  return release(node);
}

void quarantine::ended(const std::string& node, const task_id& task) {
  auto i = records_.find(node);
  if (i != records_.end() && i->second.trial == task)
    i->second.trial.reset();
}

void quarantine::begin_trial(const std::string& node, const task_id& task,
                             time_point now) {
  if (auto i = records_.find(node); i != records_.end()) {
    i->second.trial = task;
    i->second.trial_began = now;
  }
}

bool quarantine::release_after_long_trial(const std::string& node,
                                          time_point now) {
  auto i = records_.find(node);
  return i != records_.end() && i->second.trial
         && now - i->second.trial_began > limits_.fast && release(node);
}

bool quarantine::release(const std::string& node) {
  auto i = records_.find(node);
  if (i == records_.end())
    return false;
  for (auto& x : i->second.evidence)
    tasks_.erase(x.task);
  auto was_closed = i->second.backoff.count() > 0;
  quarantined_ -= was_closed ? 1 : 0;
  records_.erase(i);
  return was_closed;
}

// -- properties ---------------------------------------------------------------

quarantine::standing quarantine::judge(const std::string& node,
                                       time_point now) const {
  auto i = records_.find(node);
  if (i == records_.end() || i->second.backoff.count() == 0)
    return standing::open;
  if (i->second.trial)
    return standing::on_trial;
  return now < i->second.until ? standing::closed : standing::trial_due;
}

std::optional<quarantine::time_point>
quarantine::until(const std::string& node) const {
  auto i = records_.find(node);
  if (i == records_.end() || i->second.backoff.count() == 0 || i->second.trial)
    return std::nullopt;
  return i->second.until;
}

std::vector<std::string> quarantine::explain(const std::string& node,
                                             time_point now) const {
  auto i = records_.find(node);
  if (i == records_.end())
    return {};
  auto& x = i->second;
  auto facts = std::to_string(x.evidence.size())
               + " different tasks in a row failed on it within "
               + format_duration(limits_.fast)
               + " of their start; the last one: " + x.evidence.back().why
               + ".";
  if (x.backoff.count() == 0) {
    if (x.evidence.size() < limits_.failures)
      return {};
    return {facts, "It is not quarantined, because too many other workers are: "
                   "the tasks may be at fault."};
  }
  std::string next = "It gets one attempt as a trial.";
  if (x.trial)
    next = "It is on trial with task " + to_string(*x.trial) + ".";
  else if (now < x.until)
    next = "It gets one attempt as a trial in "
           + format_duration(
             std::chrono::ceil<std::chrono::milliseconds>(x.until - now))
           + ".";
  return {node + " is quarantined: " + facts, next,
          "A success or \"coppice release " + node + "\" releases it."};
}

// -- evidence -----------------------------------------------------------------

bool quarantine::add_evidence(const failure& x) {
  if (auto other = tasks_.find(x.task); other != tasks_.end()) {
    // If it fails on two nodes, the task is to blame; twice on one counts once.
    if (auto blamed = other->second; blamed != x.node) {
      drop_evidence(blamed, x.task);
      blame_task(x.task);
    }
    return false;
  }
  auto& evidence = records_[x.node].evidence;
  if (evidence.size() >= limits_.failures) {
    tasks_.erase(evidence.front().task);
    evidence.erase(evidence.begin());
  }
  evidence.push_back({x.node, x.task, x.ran_for, x.why, x.job});
  tasks_.emplace(x.task, x.node);
  return true;
}

bool quarantine::blame_job(const failure& x) {
  constexpr size_t max_failed_jobs = 100;
  if (!x.job)
    return false;
  auto& jobs = failed_jobs_[x.node];
  if (jobs.size() >= max_failed_jobs)
    jobs.erase(jobs.begin());
  jobs.insert(*x.job);
  auto has_failed_on = [&](const std::string& node) {
    auto i = failed_jobs_.find(node);
    return i != failed_jobs_.end() && i->second.contains(*x.job);
  };
  if (!std::ranges::all_of(x.witnesses, has_failed_on))
    return false;
  std::vector<failure> of_job;
  for (auto& [node, known] : records_)
    std::ranges::copy_if(known.evidence, std::back_inserter(of_job),
                         [&](auto& y) { return y.job == x.job; });
  for (auto& y : of_job)
    if (records_.contains(y.node))
      drop_evidence(y.node, y.task);
  return true;
}

void quarantine::blame_task(const task_id& task) {
  constexpr size_t max_bad_tasks = 10'000;
  bad_tasks_.insert(task);
  bad_task_order_.push_back(task);
  if (bad_task_order_.size() <= max_bad_tasks)
    return;
  bad_tasks_.erase(bad_task_order_.front());
  bad_task_order_.pop_front();
}

void quarantine::drop_evidence(const std::string& node, const task_id& task) {
  auto& x = records_.at(node);
  // A failed trial is evidence enough.
  if (x.backoff > limits_.backoff_min)
    return;
  tasks_.erase(task);
  std::erase_if(x.evidence, [&](auto& y) { return y.task == task; });
  if (x.backoff.count() > 0 || x.evidence.empty())
    release(node);
}

void quarantine::close(record& x, std::chrono::milliseconds backoff,
                       time_point now) {
  x.backoff = backoff;
  x.until = now + backoff;
}

bool quarantine::may_close(size_t workers) const {
  auto most = std::max<size_t>(1, workers * limits_.share_percent / 100);
  return quarantined_ < most && quarantined_ + 1 < workers;
}

} // namespace coppice
