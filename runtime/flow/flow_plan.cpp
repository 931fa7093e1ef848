// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/flow_plan.hpp"

#include "runtime/flow/condition.hpp"
#include "runtime/flow/flow_values.hpp"
#include "runtime/flow/job_chains.hpp"
#include "runtime/flow/job_inputs.hpp"
#include "runtime/flow/job_maker.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <queue>
#include <string>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

error bad_key(const std::string& key, const std::string& what) {
  return {ec::invalid_argument, key + ": " + what};
}

std::string key_of(const proto::FlowJob& x, const char* what = nullptr) {
  return "jobs." + x.name() + (what ? std::string{"."} + what : "");
}

/// Names have no dots: `JOB.result` needs them.
bool is_job_name(std::string_view x) {
  return is_name(x, 64, "_-") && is_plain_letter(x.front());
}

bool waits_for_all(const proto::FlowJob& x) {
  return std::find(x.after().begin(), x.after().end(), "*") != x.after().end();
}

/// Finds the jobs that each one waits for, and sorts them.
class planner {
public:
  explicit planner(const proto::Flow& flow)
    : flow_(flow),
      after_(static_cast<size_t>(flow.jobs_size())) {
    // nop
  }

  result<flow_plan> plan() {
    COPPICE_TRY(name_jobs());
    for (auto i = 0; i < flow_.jobs_size(); ++i)
      COPPICE_TRY(resolve(i));
    return put_in_order();
  }

private:
  bool has_star(int place) const {
    return has_star_[static_cast<size_t>(place)];
  }

  result<> name_jobs() {
    if (flow_.jobs().empty())
      return bad_key("jobs",
                     "there are none; write a section [jobs.NAME] for each");
    if (flow_.jobs_size() > max_jobs)
      return bad_key("jobs", "there are " + std::to_string(flow_.jobs_size())
                               + "; at most 20000 are allowed");
    for (auto i = 0; i < flow_.jobs_size(); ++i) {
      auto& name = flow_.jobs(i).name();
      if (!is_job_name(name))
        return bad_key(
          "jobs", in_quotes(name)
                    + " is not a valid name; use 1 to 64 letters, digits, _"
                      " and -, and begin with a letter");
      if (!places_.emplace(name, i).second)
        return bad_key("jobs." + name, "there are two jobs with this name");
      names_.push_back(name);
      has_star_.push_back(waits_for_all(flow_.jobs(i)));
      leading_ += has_star_.back() ? 0 : 1;
    }
    return ok();
  }

  result<> resolve(int place) {
    auto& job = flow_.jobs(place);
    auto& after = after_[static_cast<size_t>(place)];
    for (auto& name : job.after()) {
      if (name == "*")
        continue;
      auto found = places_.find(name);
      if (found == places_.end()) {
        auto meant = nearest(name, names_);
        auto is_each = std::ranges::count(job.each(), name) > 0;
        return bad_key(key_of(job, is_each ? "each" : "after"),
                       "there is no job " + in_quotes(name)
                         + (meant.empty()
                              ? ""
                              : "; did you mean " + in_quotes(meant) + "?"));
      }
      if (!has_star(place) || has_star(found->second))
        after.push_back(found->second);
    }
    std::sort(after.begin(), after.end());
    after.erase(std::unique(after.begin(), after.end()), after.end());
    return ok();
  }

  result<flow_plan> put_in_order() const {
    std::vector<std::vector<int>> followers(after_.size());
    std::vector<size_t> open(after_.size());
    std::priority_queue<int, std::vector<int>, std::greater<>> ready;
    for (size_t i = 0; i < after_.size(); ++i) {
      open[i] = after_[i].size() + (has_star_[i] && leading_ > 0 ? 1 : 0);
      if (open[i] == 0)
        ready.push(static_cast<int>(i));
      for (auto before : after_[i])
        followers[static_cast<size_t>(before)].push_back(static_cast<int>(i));
    }
    flow_plan out;
    std::vector<uint32_t> planned(after_.size());
    while (!ready.empty()) {
      auto place = ready.top();
      ready.pop();
      planned[static_cast<size_t>(place)]
        = static_cast<uint32_t>(out.jobs.size());
      auto& x = out.jobs.emplace_back(
        flow_plan::job{place, {}, has_star(place) ? leading_ : 0});
      for (auto before : after_[static_cast<size_t>(place)])
        x.after.push_back(planned[static_cast<size_t>(before)]);
      std::sort(x.after.begin(), x.after.end());
      for (auto next : followers[static_cast<size_t>(place)])
        if (--open[static_cast<size_t>(next)] == 0)
          ready.push(next);
      if (out.jobs.size() == leading_)
        for (size_t i = 0; i < open.size(); ++i)
          if (has_star_[i] && --open[i] == 0)
            ready.push(static_cast<int>(i));
    }
    if (out.jobs.size() < after_.size())
      return describe_circle(open);
    return out;
  }

  /// @param open Number of jobs that each still waits for; none can begin.
  error describe_circle(const std::vector<size_t>& open) const {
    std::vector<int> way;
    std::map<int, size_t> seen;
    auto stuck = [&](int i) { return open[static_cast<size_t>(i)] > 0; };
    auto at = 0;
    while (!stuck(at))
      ++at;
    auto leader = at;
    while (leader < flow_.jobs_size() && (has_star(leader) || !stuck(leader)))
      ++leader;
    while (seen.emplace(at, way.size()).second) {
      way.push_back(at);
      auto& before = after_[static_cast<size_t>(at)];
      at = has_star(at) && leader < flow_.jobs_size()
             ? leader
             : *std::find_if(before.begin(), before.end(), stuck);
    }
    // It was followed backwards, from each job to one that it waits for.
    std::string text;
    for (auto i = way.size(); i > seen[at]; --i)
      text += flow_.jobs(way[i - 1]).name() + " -> ";
    auto& first = flow_.jobs(way.back());
    return bad_key(key_of(first),
                   "it waits for itself: " + text + first.name());
  }

  const proto::Flow& flow_;

  /// Indexes in the flow by name.
  std::map<std::string_view, int> places_;

  std::vector<std::string> names_;

  std::vector<bool> has_star_;

  /// Number of jobs without "*".
  uint32_t leading_ = 0;

  /// Jobs that each job waits for apart from "*", as indexes in the flow.
  std::vector<std::vector<int>> after_;
};

result<> check_name(const std::string& name) {
  auto slash = name.find('/');
  if (slash != std::string::npos && is_name(name.substr(0, slash), 128)
      && is_name(name.substr(slash + 1), 64))
    return ok();
  return bad_key("flow", "is " + in_quotes(name)
                           + "; write PRODUCT/NAME, e.g. bank/nightly");
}

result<> check_job(const proto::FlowJob& x) {
  if (x.has_task() != x.flow().empty())
    return bad_key(key_of(x),
                   x.has_task()
                     ? "it runs a flow and something else; choose one"
                     : "it runs nothing; give it a command, a kind or a flow");
  if (!x.table().empty())
    return bad_key(key_of(x, "table"),
                   "only 'coppice apply' can read the file");
  if (!x.flow().empty() && !x.split().empty())
    return bad_key(key_of(x, "split"), "a flow cannot be split");
  auto is_early
    = x.run_if() == proto::ANY_SUCCEEDED || x.run_if() == proto::ANY_FAILED;
  if (is_early && x.after().empty())
    return bad_key(key_of(x, "run_if"), "the job waits for no other job; name "
                                        "those that it waits for in 'after'");
  if (!x.approve() && (x.has_approve_within() || !x.approvers().empty()))
    return bad_key(
      key_of(x, x.approvers().empty() ? "approve_within" : "approvers"),
      "only works with 'approve = true'");
  if (auto okay = check_duration("approve_within", x.approve_within()); !okay)
    return bad_key(key_of(x), okay.error().message);
  if (x.approvers_size() > 100
      || !std::ranges::all_of(x.approvers(),
                              [](auto& y) { return is_name(y, 64); }))
    return bad_key(
      key_of(x, "approvers"),
      "write a list of at most 100 names, such as [\"ann\", \"bob\"]");
  if (auto okay = check_not_before(x.not_before()); !okay)
    return bad_key(key_of(x, "not_before"), okay.error().message);
  for (auto& text : x.when())
    if (auto parsed = parse_condition(text); !parsed)
      return bad_key(key_of(x, "when"), parsed.error().message);
  return ok();
}

} // namespace

result<flow_plan> order_jobs(const proto::Flow& x) {
  return planner{x}.plan();
}

result<flow_plan> plan_flow(const proto::Flow& x) {
  COPPICE_TRY(check_name(x.name()));
  auto plan = order_jobs(x);
  if (!plan)
    return plan;
  for (auto& job : x.jobs())
    COPPICE_TRY(check_job(job));
  COPPICE_TRY(check_job_chains(x, plan.value()));
  COPPICE_TRY(check_job_inputs(x));
  COPPICE_TRY(check_values(x, plan.value()));
  return plan;
}

} // namespace coppice
