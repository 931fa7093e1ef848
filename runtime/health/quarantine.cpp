// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/quarantine.hpp"

#include "runtime/text/duration.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

std::string describe_evidence(const failure_evidence::summary& x) {
  return std::to_string(x.counted)
         + " different tasks in a row failed on it while their product's work "
           "ran or succeeded on "
         + x.witness + "; the last one: " + x.why + ".";
}

} // namespace

quarantine::quarantine(quarantine_limits limits)
  : limits_(limits),
    evidence_(limits.failures) {
  // nop
}

// -- modifiers ----------------------------------------------------------------

bool quarantine::failed(const failure& x, time_point now) {
  std::erase_if(diverted_, [&](auto& y) {
    return y.first != x.node && y.second.product == x.task.product;
  });
  if (evidence_.failed(x, now) && may_close(x.able.size()))
    diverted_[x.node] = {x.task.product, now + limits_.fast};
  auto i = records_.find(x.node);
  if (i == records_.end() || i->second.trial != x.task)
    return false;
  auto& own = i->second;
  own.trial.reset();
  own.has_failed_trial = true;
  own.cause.why = x.why;
  own.backoff = std::min(2 * own.backoff, limits_.backoff_max);
  own.until = now + own.backoff;
  return true;
}

bool quarantine::succeeded(const std::string& node, const task_id& task,
                           time_point now) {
  records_.erase(node);
  diverted_.erase(node);
  suspected_.erase(node);
  return evidence_.succeeded(node, task, now);
}

void quarantine::ended(const std::string& node, const task_id& task,
                       time_point now) {
  evidence_.ended(task, now);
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

void quarantine::update(time_point now) {
  for (auto& node : std::set<std::string>{evidence_.suspects()})
    evidence_.update(node, now);
  std::erase_if(records_, [&](auto& x) {
    auto& [node, own] = x;
    auto has_passed = own.trial
                      && now - own.trial_began
                           > std::max(limits_.fast, 2 * own.cause.longest);
    if (has_passed)
      evidence_.clear(node);
    return has_passed
           || (!own.has_failed_trial
               && evidence_.summarize(node).counted < limits_.failures);
  });
  suspected_.clear();
  for (auto& node : evidence_.suspects()) {
    auto x = evidence_.summarize(node);
    if (contains(node) || !may_close(x.able))
      continue;
    if (x.counted >= x.needed)
      records_.emplace(node, record{std::move(x), limits_.backoff_min,
                                    now + limits_.backoff_min});
    else if (now < x.last_failure + limits_.fast)
      suspected_.insert(node);
  }
  std::erase_if(diverted_, [&](auto& x) {
    return now >= x.second.until || contains(x.first);
  });
  for (auto& [node, x] : diverted_)
    suspected_.insert(node);
}

bool quarantine::release(const std::string& node) {
  evidence_.clear(node);
  diverted_.erase(node);
  suspected_.erase(node);
  return records_.erase(node) > 0;
}

// -- properties ---------------------------------------------------------------

quarantine::standing quarantine::judge(const std::string& node,
                                       time_point now) const {
  auto i = records_.find(node);
  if (i == records_.end())
    return suspected_.contains(node) ? standing::suspected : standing::open;
  if (i->second.trial)
    return standing::on_trial;
  return now < i->second.until ? standing::closed : standing::trial_due;
}

std::set<std::string> quarantine::withheld() const {
  auto out = suspected_;
  for (auto& [node, own] : records_)
    out.insert(node);
  return out;
}

std::vector<std::string> quarantine::explain(const std::string& node,
                                             time_point now) const {
  if (suspected_.contains(node))
    return {node + " gets no tasks for up to " + format_duration(limits_.fast)
            + ": several have failed on it, and may still fail elsewhere."};
  auto i = records_.find(node);
  if (i == records_.end()) {
    auto x = evidence_.summarize(node);
    if (x.counted == 0 || x.counted < x.needed)
      return {};
    return {describe_evidence(x),
            "It is not quarantined, because too many other workers are: the "
            "tasks may be at fault."};
  }
  auto& x = i->second;
  std::string next = "It gets one attempt as a trial.";
  if (x.trial)
    next = "It is on trial with task " + to_string(*x.trial) + ".";
  else if (now < x.until)
    next = "It gets one attempt as a trial in "
           + format_duration(
             std::chrono::ceil<std::chrono::milliseconds>(x.until - now))
           + ".";
  return {node + " is quarantined: " + describe_evidence(x.cause), next,
          "A success or \"coppice release " + node + "\" releases it."};
}

bool quarantine::may_close(size_t workers) const {
  auto most = std::max<size_t>(1, workers * limits_.share_percent / 100);
  return records_.size() < most && records_.size() + 1 < workers;
}

} // namespace coppice
