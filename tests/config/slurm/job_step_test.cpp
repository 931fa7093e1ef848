// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_step.hpp"

#include "config/slurm/allocation.hpp"
#include "config/slurm/batch_script.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace coppice::slurm;

namespace {

const variables job_on_three_nodes = {{"SLURM_JOB_ID", "7"},
                                      {"SLURM_JOB_NODELIST", "a,b,c"},
                                      {"SLURM_NTASKS", "7"},
                                      {"SLURM_CPUS_ON_NODE", "3"}};

parsed_options step_options_in(const std::string& line) {
  return parse_options(split_list(line, " "), srun_options()).value();
}

/// Returns the tasks on each node of a step, or its error.
std::string layout_of(const std::string& line) {
  auto plan = plan_step(step_options_in(line), job_on_three_nodes);
  if (!plan)
    return plan.error().message;
  std::string out;
  for (uint32_t i = 0; i < plan.value().nodes; ++i) {
    out += static_cast<char>('a' + plan.value().candidates.at(i));
    for (auto task : tasks_of_part(plan.value(), i))
      out += std::to_string(task);
  }
  return out;
}

} // namespace

CAF_TEST(tasks are divided among the nodes in blocks) {
  CAF_CHECK_EQUAL(layout_of("true"), "a012b34c56");
  CAF_CHECK_EQUAL(layout_of("-n2 true"), "a0b1");
  CAF_CHECK_EQUAL(layout_of("--ntasks-per-node=1 true"), "a0b1c2");
  CAF_CHECK_EQUAL(layout_of("-N1 -n2 -w c true"), "c01");
  CAF_CHECK_EQUAL(layout_of("-N2 -n2 -x a true"), "b0c1");
  CAF_CHECK_EQUAL(describe_blocks(7, 3), "3,2(x2)");
}

CAF_TEST(a step cannot exceed its job) {
  for (auto* line : {"-N4 true", "-n10 true", "-w d true", "--mpi=pmix true"})
    CAF_CHECK(layout_of(line).starts_with("Unable to create step for job 7"));
}

CAF_TEST(a task knows its place in the step) {
  auto options = step_options_in("true");
  auto plan = plan_step(options, job_on_three_nodes).value();
  const step_part part{4, {0, 1, 2}, 1};
  CAF_CHECK(parse_step_part(to_string(part)) == part);
  auto x = task_environment(options, job_on_three_nodes, plan, part, 4);
  CAF_CHECK(x["SLURM_PROCID"] == "4" && x["SLURM_LOCALID"] == "1");
  CAF_CHECK(x["SLURM_NODEID"] == "1" && x["SLURM_GTIDS"] == "3,4");
}
