// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/index_ranges.hpp"
#include "config/slurm/accounting_table.hpp"
#include "config/slurm/batch_script.hpp"
#include "config/slurm/gpu_binding.hpp"
#include "config/slurm/job_spec.hpp"
#include "config/slurm/job_step.hpp"
#include "config/slurm/job_tables.hpp"
#include "config/slurm/job_values.hpp"
#include "tests/fuzz/property.hpp"

#include <string>

using namespace coppice;
using namespace coppice::fuzz;
using namespace coppice::slurm;

namespace {

void try_script(const std::string& text) {
  auto lines = read_directives(text);
  auto options = lines ? combine_options(lines.value(), {}, {}) : lines.error();
  submitter who;
  who.folder = "/home";
  who.find_tasks = [](auto&) { return words{"1.1.1"}; };
  who.find_same_name_jobs = who.find_tasks;
  auto job = options
               ? translate_job(options.value(), {"job", text, {}}, who, {})
               : options.error();
  require(job ? job.value().spec.weight() > 0 : !job.error().message.empty(),
          "a job takes a slot, or is refused with a reason");
}

void try_values(const std::string& text) {
  if (auto xs = parse_index_ranges(text, 1'000))
    require(parse_index_ranges(format_index_ranges(xs.value()), 1'000).value()
              == xs.value(),
            "ranges survive formatting");
  if (auto seconds = parse_time_limit(text))
    require(*seconds >= 0 && *seconds % 60 == 0, "limits are whole minutes");
  if (auto name = parse_job_name(text))
    job_number(name->task);
  if (auto hosts = expand_hosts(text))
    compress_hosts(*hosts);
  if (auto gpus = bind_gpus(text, {"0", "1"}, 3))
    require(!gpus->empty(), "a binding leaves each task a GPU");
  fill_file_pattern(text, {{'j', "1"}, {'x', "name"}});
}

void try_step(const std::string& text) {
  parse_step_part(text);
  const variables job
    = {{"SLURM_JOB_NODELIST", "a,b,b"}, {"SLURM_CPUS_ON_NODE", "4"}};
  auto options = parse_options(split_list(text, " "), srun_options());
  if (auto plan = options ? plan_step(options.value(), job) : options.error())
    require(plan.value().nodes > 0
              && plan.value().nodes <= plan.value().candidates.size()
              && !tasks_of_part(plan.value(), plan.value().nodes - 1).empty(),
            "each node of a step belongs to its job, and has a task");
}

void try_formats(const std::string& text) {
  for (auto* name : {"format", "Format", "sort"}) {
    parsed_options options;
    options.given.emplace_back(name, text);
    for (auto* render : {render_queue, render_accounting})
      if (auto table = render({job_record{}}, options))
        require(table.value().ends_with('\n'), "a table has whole lines");
  }
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text{as_text(data, size)};
  try_script(text);
  try_values(text);
  try_step(text);
  try_formats(text);
  return 0;
}
