// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/job_chains.hpp"

#include "runtime/spec/task_files.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

namespace coppice {

namespace {

/// Each piece stores a source for each of them.
constexpr int max_followed_jobs = 16;

/// Returns all that decides which pieces a job without `each` has.
auto definition_of_pieces(const proto::FlowJob& x) {
  std::string files;
  for (auto& input : x.task().exec().files().inputs())
    if (input.is_split())
      files = input.job() + ':' + input.path();
  auto& split = x.task().split();
  return std::tuple{std::string_view{x.split()}, files, split.stored_items(),
                    split.count(), split.piece_name()};
}

/// Returns what is wrong with the `each` of a job, apart from the jobs that it
/// names; empty if nothing is.
std::string_view each_error_text(proto::FlowJob x) {
  std::set<std::string> names{x.each().begin(), x.each().end()};
  if (!x.flow().empty())
    return "a job that runs a flow has no pieces";
  if (x.each_size() > max_followed_jobs || std::ssize(names) < x.each_size())
    return "must name at most 16 jobs, and each only once";
  if (std::ranges::count(x.after(), "*") > 0)
    return "cannot be used together with after = \"*\"";
  if (x.run_if() != proto::ALL_SUCCEEDED)
    return "cannot be used together with 'run_if': a piece runs if its earlier "
           "pieces have succeeded";
  x.clear_each();
  if (is_split(x) || !x.task().split().piece_name().empty())
    return "gives the job its pieces and their names; remove 'split', "
           "'split_files', 'table' and 'piece_name'";
  return {};
}

} // namespace

result<> check_job_chains(const proto::Flow& x, const flow_plan& plan) {
  // The place of the job that defines each job's pieces.
  std::map<std::string_view, int> first_of;
  for (auto& planned : plan.jobs) {
    auto& job = x.jobs(planned.place);
    auto refuse = [&](const char* key, std::string_view why) {
      return error{ec::invalid_argument,
                   "jobs." + job.name() + '.' + key + ": " + std::string{why}};
    };
    if (!is_split(job) && !job.task().split().piece_name().empty())
      return refuse("piece_name", "needs 'table' or 'split'");
    if (auto why = job.each().empty() ? "" : each_error_text(job); !why.empty())
      return refuse("each", why);
    auto first = planned.place;
    for (auto& name : job.each()) {
      auto found = first_of.find(name);
      if (found == first_of.end() || std::ranges::count(job.after(), name) == 0)
        return refuse("each", "it does not wait for a job " + in_quotes(name));
      auto& other = x.jobs(found->second);
      if (!is_split(other))
        return refuse("each",
                      "the job " + in_quotes(name)
                        + " has no pieces; name it in 'after' or 'input'");
      if (first == planned.place)
        first = found->second;
      if (first != found->second
          && definition_of_pieces(x.jobs(first)) != definition_of_pieces(other))
        return refuse("each",
                      in_quotes(job.each(0)) + " and " + in_quotes(name)
                        + " do not have the same pieces; let one follow "
                          "the other, or both a third job, with 'each'");
    }
    first_of.emplace(job.name(), first);
  }
  return ok();
}

} // namespace coppice
