// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/nested_flows.hpp"

#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

/// Maximum depth of flows that run flows.
constexpr size_t max_flow_depth = 8;

/// Counts the objects that a leader may have to keep in memory for a run and
/// all its nested runs.
struct run_size {
  size_t runs = 0;
  size_t jobs = 0;
  size_t dependencies = 0;
};

constexpr run_size max_run_size{250'000, 2'000'000, 20'000'000};

result<> check_run_size(const std::string& flow, const run_size& x) {
  for (auto [count, what] : {std::pair{&run_size::jobs, "jobs"},
                             {&run_size::runs, "runs inside it"},
                             {&run_size::dependencies, "entries in 'after'"}})
    if (x.*count > max_run_size.*count)
      return error{ec::invalid_argument,
                   flow + ": jobs: with its nested flows, a run has "
                     + std::to_string(x.*count) + " " + what + "; at most "
                     + std::to_string(max_run_size.*count)
                     + " are allowed. Use 'split' to repeat a job"};
  return ok();
}

/// Visits each nested flow once.
class nesting_walk {
public:
  nesting_walk(const flow_finder& find, std::vector<const proto::Flow*>& out)
    : find_(find),
      out_(out) {
    // nop
  }

  result<run_size> measure(const proto::Flow& x) {
    run_size sum;
    flow_path_.emplace_back(x.name());
    for (auto& job : x.jobs()) {
      ++sum.jobs;
      sum.dependencies += static_cast<size_t>(job.after_size());
      if (job.flow().empty())
        continue;
      auto inner = COPPICE_TRY(enter(x, job));
      sum.runs += 1 + inner.runs;
      sum.jobs += inner.jobs;
      sum.dependencies += inner.dependencies;
    }
    flow_path_.pop_back();
    COPPICE_TRY(check_run_size(x.name(), sum));
    return sum;
  }

private:
  result<run_size> enter(const proto::Flow& of, const proto::FlowJob& job) {
    auto refuse = [&](const std::string& what) {
      return error{ec::invalid_argument, of.name() + ": jobs." + job.name()
                                           + ".flow: " + in_quotes(job.flow())
                                           + " " + what};
    };
    if (std::find(flow_path_.begin(), flow_path_.end(), job.flow())
        != flow_path_.end())
      return refuse("would run itself again and again");
    if (flow_path_.size() == max_flow_depth)
      return refuse("is nested more than 8 flows deep");
    if (auto known = sizes_.find(job.flow()); known != sizes_.end())
      return known->second;
    if (product_of_flow(job.flow()) != product_of_flow(of.name()))
      return refuse("belongs to another product");
    auto* found = find_(job.flow());
    if (!found)
      return refuse("does not exist");
    out_.push_back(found);
    auto size = measure(*found);
    if (size)
      sizes_.emplace(job.flow(), size.value());
    return size;
  }

  const flow_finder& find_;

  std::vector<const proto::Flow*>& out_;

  std::map<std::string_view, run_size> sizes_;

  /// Names of the flows that lead to the current one.
  std::vector<std::string_view> flow_path_;
};

} // namespace

result<std::vector<const proto::Flow*>> nested_flows(const proto::Flow& x,
                                                     const flow_finder& find) {
  std::vector<const proto::Flow*> out;
  COPPICE_TRY(nesting_walk{find, out}.measure(x));
  return out;
}

flow_finder finder_of(const proto::FlowRun& x) {
  std::map<std::string_view, const proto::Flow*> flows;
  for (auto& flow : x.flows())
    flows.emplace(flow.name(), &flow);
  return [flows = std::move(flows)](const std::string& name) {
    auto found = flows.find(name);
    return found == flows.end() ? nullptr : found->second;
  };
}

} // namespace coppice
