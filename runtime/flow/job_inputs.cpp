// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/job_inputs.hpp"

#include "runtime/fill/item_fields.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <tuple>

namespace coppice {

namespace {

using jobs_by_name = std::map<std::string_view, const proto::FlowJob*>;

bool has_piece_placeholder(const std::string& path) {
  auto out = false;
  std::ignore = fill_in(path, [&](std::string_view name) {
    out = out
          || (is_piece_value(name) && !name.ends_with(".result")
              && !name.ends_with(".state"));
    return std::string_view{};
  });
  return out;
}

/// Returns what is wrong with an input; empty if nothing is.
std::string input_error_text(const proto::FlowJob& of,
                             const proto::FileInput& x,
                             const jobs_by_name& jobs) {
  if (x.is_row() && !(is_split(of) && x.job().empty()))
    return in_quotes(x.path()) + " needs a job with 'table' or 'each'";
  if (x.is_each() != (std::ranges::count(of.each(), x.job()) > 0))
    return "is_each must be set exactly for the jobs in 'each'";
  if (x.job().empty())
    return x.is_split() ? "must be JOB:PATTERN, such as produce:parts/*" : "";
  auto source = jobs.find(x.job());
  if (source == jobs.end() || std::ranges::count(of.after(), x.job()) == 0)
    return "it does not wait for a job " + in_quotes(x.job());
  if (source->second->flow().empty()
      && source->second->task().exec().files().outputs().empty())
    return "the job " + in_quotes(x.job()) + " has no 'output'";
  if (is_split(of) && !x.is_each() && has_piece_placeholder(x.path()))
    return "is the same for all pieces; to give each its own file, use "
           "split_files or each";
  auto& all = of.task().exec().files().inputs();
  if (x.is_split()
      && (!of.split().empty()
          || std::ranges::count_if(all, &proto::FileInput::is_split) > 1))
    return "cannot be used together with 'split'; remove one of them";
  return "";
}

} // namespace

void read_job_inputs(proto::FlowJob& x, int defaults) {
  for (auto& job : x.each())
    if (std::ranges::count(x.after(), job) == 0)
      x.add_after(job);
  if (!has_files(x.task().exec()))
    return;
  auto& inputs
    = *x.mutable_task()->mutable_exec()->mutable_files()->mutable_inputs();
  for (auto i = inputs.size() - 1; i >= 0; --i) {
    auto& input = inputs[i];
    auto colon = input.path().find(':');
    auto job = input.path().substr(0, colon);
    if (colon == std::string::npos || !is_name(job, 64, "_-")
        || !is_plain_letter(job[0]))
      continue;
    if (job == x.name() && i < defaults) {
      inputs.erase(inputs.begin() + i);
      continue;
    }
    auto path = input.path().substr(colon + 1);
    input.set_path(path.empty() ? "." : path);
    input.set_job(job);
    input.set_is_each(std::ranges::count(x.each(), job) > 0);
    if (std::ranges::count(x.after(), job) == 0)
      x.add_after(job);
  }
}

result<> check_job_inputs(const proto::Flow& x) {
  jobs_by_name jobs;
  for (auto& job : x.jobs())
    jobs.emplace(job.name(), &job);
  for (auto& job : x.jobs())
    for (auto& input : job.task().exec().files().inputs())
      if (auto fault = input_error_text(job, input, jobs); !fault.empty())
        return error{ec::invalid_argument,
                     "jobs." + job.name()
                       + (input.is_split() ? ".split_files: " : ".input: ")
                       + fault};
  return ok();
}

} // namespace coppice
