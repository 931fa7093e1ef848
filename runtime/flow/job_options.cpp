// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/job_options.hpp"

#include "runtime/spec/piece_turns.hpp"
#include "runtime/text/name_rule.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace coppice {

namespace {

void add_rules(const google::protobuf::RepeatedPtrField<std::string>& from,
               google::protobuf::RepeatedPtrField<std::string>& to) {
  for (auto& rule : from)
    if (std::find(to.begin(), to.end(), rule) == to.end())
      *to.Add() = rule;
}

} // namespace

std::string variable_for(const proto::Flow& flow,
                         const std::string& parameter) {
  if (!is_name(parameter, parameter.size()) || !is_plain_letter(parameter[0]))
    return {};
  auto name = parameter;
  std::ranges::replace_if(
    name, [](char c) { return c == '-' || c == '.'; }, '_');
  auto is_taken = name == "PATH" || name == "IFS" || name == "PWD"
                  || name.starts_with("COPPICE_")
                  || (name != parameter && flow.parameters().contains(name));
  return is_taken ? "" : name;
}

void add_script_variables(const proto::Flow& flow, proto::TaskSpec& task) {
  // No key has the id of a task, so work that reads it is reused in no other
  // run.
  if (task.reuse() && gets_variable(task, "COPPICE_TASK_ID"))
    (*task.mutable_exec()->mutable_env())["COPPICE_RUN"] = "{{run}}";
  if (task.exec().script().empty())
    return;
  auto& env = *task.mutable_exec()->mutable_env();
  for (auto [name, value] : {std::pair{"COPPICE_DATE", "{{date}}"},
                             {"COPPICE_TIME", "{{time}}"},
                             {"COPPICE_RUN", "{{run}}"}})
    if (gets_variable(task, name))
      env.insert({name, value});
  for (auto& [parameter, ignored] : flow.parameters())
    if (auto name = variable_for(flow, parameter); !name.empty())
      env.insert({name, "{{" + parameter + "}}"});
}

void apply_run_options(const proto::TaskSpec& options, proto::TaskSpec& run) {
  if (options.timeouts().has_total())
    *run.mutable_timeouts()->mutable_total() = options.timeouts().total();
  if (options.retry().attempts() > 0)
    run.mutable_retry()->set_attempts(options.retry().attempts());
  if (options.priority() != 0)
    run.set_priority(options.priority());
  if (options.labels().empty() && options.pools().empty()
      && options.node().empty())
    return;
  for (auto& job : *run.mutable_flow()->mutable_flow()->mutable_jobs()) {
    auto& to = job.has_task() ? *job.mutable_task() : *job.mutable_options();
    add_rules(options.labels(), *to.mutable_labels());
    add_rules(options.pools(), *to.mutable_pools());
    if (to.node().empty())
      to.set_node(options.node());
  }
}

} // namespace coppice
