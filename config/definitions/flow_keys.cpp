// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/flow_keys.hpp"

#include "config/definitions/task_keys.hpp"
#include "config/node/task_options.hpp"
#include "runtime/flow/flow_plan.hpp"
#include "runtime/flow/job_inputs.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/split_spec.hpp"

#include <google/protobuf/struct.pb.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <string_view>

namespace coppice {

namespace {

constexpr std::array<std::pair<std::string_view, proto::RunIf>, 6> run_if_names{
  {
    {"all-succeeded", proto::ALL_SUCCEEDED},
    {"none-failed", proto::NONE_FAILED},
    {"any-succeeded", proto::ANY_SUCCEEDED},
    {"any-failed", proto::ANY_FAILED},
    {"all-ended", proto::ALL_ENDED},
    {"always", proto::ALWAYS},
  }};

/// Reads a number, a text, or a list.
toml_reader::key_reader split_reader(toml_reader& in, proto::FlowJob& job) {
  return [&in, &job](auto& key, auto& x) {
    if (!x.is_array())
      return in.text([&](auto& y) { job.set_split(y); })(key, x);
    google::protobuf::ListValue list;
    in.texts([&](auto& y) { list.add_values()->set_string_value(y); })(key, x);
    job.set_split(to_json(list));
  };
}

toml_reader::key_readers job_key_readers(toml_reader& in, proto::FlowJob& job) {
  auto& task = *job.mutable_task();
  return {
    {"after", in.texts([&](auto x) { job.add_after(x); })},
    {"run_if", in.word<proto::RunIf>(run_if_names, "rule",
                                     [&](auto x) { job.set_run_if(x); })},
    {"when", in.texts([&](auto x) { job.add_when(x); })},
    {"split", split_reader(in, job)},
    {"table", in.text([&](auto x) { job.set_table(x); })},
    {"split_files",
     [&in, &task](auto& key, auto& x) {
       in.text([&](auto& y) {
         auto& input = *task.mutable_exec()->mutable_files()->add_inputs();
         input.set_path(y);
         input.set_is_split(true);
       })(key, x);
     }},
    {"table_comments", in.flag([&](auto x) { job.set_table_comments(x); })},
    {"each", in.texts([&](auto x) { job.add_each(x); })},
    {"piece_name",
     in.text([&](auto x) { task.mutable_split()->set_piece_name(x); })},
    {"reuse", in.flag([&](auto x) { task.set_reuse(x); })},
    {"max_failed",
     in.text([&](auto x) { task.mutable_split()->set_max_failed(x); })},
    {"approve", in.flag([&](auto x) { job.set_approve(x); })},
    {"approve_within",
     in.duration(std::chrono::seconds{1},
                 [&] { return job.mutable_approve_within(); })},
    {"approvers", in.texts([&](auto x) { job.add_approvers(x); })},
    {"not_before", in.text([&](auto x) { job.set_not_before(x); })},
    {"flow", in.text([&](auto x) { job.set_flow(x); })},
    {"with", in.texts_by_name(*job.mutable_with())},
  };
}

/// Makes the task options that a job with a nested flow cannot use give a
/// warning.
void keep_flow_options(toml_reader& in, toml_reader::key_readers& keys) {
  constexpr std::array<std::string_view, 6> usable{
    "attempts", "label", "node", "pool", "priority", "timeout"};
  for (auto& option : task_option_table())
    if (std::ranges::find(usable, option.key) == usable.end())
      std::ranges::find(keys, option.key, [](auto& x) { return x.first; })
        ->second
        = in.ignore("a job that runs a flow does not support this option; set "
                    "it in that flow");
}

void read_job(toml_reader& in, const toml_value& x, const toml_value* defaults,
              proto::FlowJob& job) {
  auto path = "jobs." + job.name();
  auto runs_flow = find_key(x, "flow") != nullptr;
  task_reader task{in, x, *job.mutable_task()};
  // A nested flow has its own defaults.
  if (defaults && !runs_flow)
    task.read_defaults(*defaults);
  auto default_inputs = job.task().exec().files().inputs_size();
  auto keys = task.keys();
  if (runs_flow)
    keep_flow_options(in, keys);
  std::ranges::move(job_key_readers(in, job), std::back_inserter(keys));
  in.each(x, path, keys);
  task.finish(path);
  if (auto* y = find_key(x, "split_files"); y && !task.is_command())
    in.refuse(path + ".split_files", *y, "only a command or a script has it");
  if (auto* y = find_key(x, "piece_name"); y && runs_flow)
    in.refuse(path + ".piece_name", *y, "a job that runs a flow has no pieces");
  // The default reaches only the jobs that can have it.
  if (!find_key(x, "reuse") && !check_reuse(job.task()))
    job.mutable_task()->clear_reuse();
  read_job_inputs(job, default_inputs);
  if (has_work(job.task()))
    return;
  job.mutable_task()->mutable_split()->set_count(1);
  job.set_may_fail(count_may_fail(job.task().split()) > 0);
  job.mutable_task()->clear_split();
  if (job.task().ByteSizeLong() > 0)
    *job.mutable_options() = job.task();
  job.clear_task();
}

} // namespace

toml_reader::key_readers flow_reader::keys() {
  auto& flow = out_;
  constexpr std::chrono::milliseconds shortest{1};
  return {
    {"flow", in_.text([&](auto x) { flow.set_name(x); })},
    {"result", in_.text([&](auto x) { flow.set_result(x); })},
    {"parameters", in_.texts_by_name(*flow.mutable_parameters())},
    {"timeout", in_.duration({}, [&] { return flow.mutable_timeout(); })},
    {"keep", in_.duration(shortest, [&] { return flow.mutable_keep(); })},
    {"attempts", in_.count(1, 1'000, [&](auto x) { flow.set_attempts(x); })},
    {"priority", priority_key(in_, [&](auto x) { flow.set_priority(x); })},
    {"runs", in_.count(1, 1'000'000, [&](auto x) { flow.set_runs(x); })},
    {"defaults", toml_reader::keep(defaults_)},
    {"jobs", toml_reader::keep(jobs_)},
  };
}

void flow_reader::finish() {
  if (!jobs_)
    return;
  if (auto n = jobs_->items.size(); n > size_t{max_jobs})
    return in_.refuse("jobs", *jobs_,
                      "there are " + std::to_string(n) + "; at most "
                        + std::to_string(max_jobs) + " are allowed");
  // Report mistakes in `[defaults]` even if no job uses them.
  if (proto::TaskSpec unused; defaults_)
    task_reader{in_, *defaults_, unused}.read_defaults(*defaults_);
  in_.each_section(*jobs_, "jobs", [this](auto& name, auto& x) {
    auto& job = *out_.add_jobs();
    job.set_name(name);
    read_job(in_, x, defaults_, job);
  });
  auto grows = [](auto& job) {
    return job.task().exec().resources().ram_max_bytes() > 0;
  };
  if (auto* x = defaults_ ? find_key(*defaults_, "ram_max") : nullptr;
      x && std::ranges::none_of(out_.jobs(), grows))
    in_.warn("defaults.ram_max", *x,
             "has no effect: no job has a 'ram' that is less than this value");
}

} // namespace coppice
