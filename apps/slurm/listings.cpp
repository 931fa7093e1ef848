// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/job_query.hpp"
#include "config/slurm/accounting_table.hpp"
#include "config/slurm/job_tables.hpp"
#include "config/slurm/node_table.hpp"

#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <iostream>
#include <set>

// The commands squeue, sacct and sinfo.

namespace coppice::slurm {

namespace {

/// Seconds for which `squeue --states` still shows a job that has ended.
constexpr int64_t min_job_age = 300;

command_result print_table(const result<std::string>& text) {
  if (!text)
    return text.error();
  std::cout << text.value();
  return 0;
}

/// Adds an option from a variable, unless the command line has one of *names*.
parsed_options with_default(parsed_options options, const char* variable,
                            const words& names) {
  auto value = value_in(own_environment(), variable);
  if (!value.empty()
      && std::ranges::none_of(names, [&](auto& x) { return options.has(x); }))
    options.given.emplace_back(names[0], value);
  return options;
}

/// Adds the step `batch` after each job that has started. A job that *options*
/// name only as JOB.batch is left out itself.
std::vector<job_record> with_batch_steps(const std::vector<job_record>& jobs,
                                         const parsed_options& options) {
  auto list = options.list("jobs");
  const std::set<std::string> named{list.begin(), list.end()};
  std::vector<job_record> out;
  for (auto& x : jobs) {
    auto is_named = [&](const char* step) {
      return std::ranges::any_of(
        std::array{"id", "rawid", "arrayjobid"},
        [&](auto* key) { return named.contains(x.fields.at(key) + step); });
    };
    if (is_named("") || !is_named(".batch") || options.has("allocations"))
      out.push_back(x);
    if (x.started != 0 && !options.has("allocations"))
      out.push_back(batch_step_of(x));
  }
  return out;
}

} // namespace

parsed_options add_time_format(const session& self, parsed_options options) {
  auto format = value_in(own_environment(), "SLURM_TIME_FORMAT", "standard");
  if (format.find('%') != format.npos)
    options.given.emplace_back(time_format_option, format);
  else if (!format.empty() && format != "standard"
           && isatty(STDERR_FILENO) != 0)
    self.warn(
      "SLURM_TIME_FORMAT is ignored unless it is a format for strftime");
  return options;
}

const option_table& squeue_options() {
  static const option_table out{
    "account|accounts|A= all|a array|r format|o= Format|O= jobs|j= local "
    "long|l "
    "me name|n= nodelist|nodes|w= noheader|h partition|p= qos|q= sort|S= start "
    "states|t= steps|s? user|users|u=",
    "clusters|cluster|M= federation hide noconvert verbose|v",
    "iterate|i= json licenses|L= reservation|R= yaml"};
  return out;
}

command_result squeue(session& self, const parsed_options& command_line) {
  auto options = add_time_format(self, command_line);
  if (options.has("steps"))
    options.given.emplace_back("jobs", options.text("steps"));
  auto wanted = COPPICE_TRY(read_filter(options));
  self.warn(describe_without_effect(options.without_effect));
  wanted.expands_arrays = options.has("array");
  if (options.has("steps"))
    wanted.states = {"RUNNING"};
  else if (options.has("states"))
    wanted.ended_since = std::time(nullptr) - min_job_age;
  else if (options.has("start"))
    wanted.states = {"PENDING"};
  auto jobs = find_jobs(self, wanted);
  if (jobs && jobs.value().empty() && wanted.jobs.size() == 1) {
    // Workflow tools interpret this error as the end of the job.
    auto known
      = find_jobs(self, {.jobs = wanted.jobs,
                         .ended_since = std::time(nullptr) - min_job_age,
                         .keeps_arrays_whole = true});
    if (known && known.value().empty()) {
      std::cerr << "slurm_load_jobs error: Invalid job id specified\n";
      return 1;
    }
  }
  auto shown = with_default(options, "SQUEUE_FORMAT",
                            {"format", "Format", "long", "start"});
  auto shows_host = shown.text("format").find('B') != std::string::npos
                    || shown.text("format") == "%all" || shown.has("Format");
  COPPICE_TRY(!jobs        ? jobs.error()
              : shows_host ? add_hosts(self, jobs.value())
                           : result<>{ok()});
  if (options.has("start"))
    COPPICE_TRY(add_start_times(self, jobs.value()));
  if (options.has("long") && !options.has("noheader"))
    std::cout << format_date(std::time(nullptr), "%a %b %d %T %Y") << '\n';
  return print_table(render_queue(jobs.value(), shown));
}

const option_table& sacct_options() {
  static const option_table out{
    "account|accounts|A= allclusters|L allocations|X allusers|a array brief|b "
    "clusters|cluster|M= delimiter= endtime|E= format|fields|o= helpformat|e "
    "jobs|j= local long|l name= nodelist|N= noheader|n parsable|p parsable2|P "
    "partition|r= qos|q= starttime|S= states|state|s= user|uid|u= "
    "wckey|wckeys|W=",
    "duplicates|D noconvert truncate|T units= verbose|v",
    "batch-script|B env-vars json yaml"};
  return out;
}

command_result sacct(session& self, const parsed_options& options) {
  if (options.has("helpformat"))
    return print_table(join_list(accounting_field_names(), "\n") + '\n');
  auto wanted = COPPICE_TRY(read_filter(options));
  auto now = std::time(nullptr);
  auto begin = parse_date(options.text("starttime", "today"), now, false);
  auto end = parse_date(options.text("endtime", "tomorrow"), now, false);
  if (!begin || !end)
    return error{ec::invalid_argument,
                 "Invalid time specification: "
                   + options.text(begin ? "endtime" : "starttime")};
  self.warn(describe_without_effect(options.without_effect));
  if (std::ranges::any_of(options.list("jobs"), [](auto& x) {
        return x.find('.') != x.npos && !x.ends_with(".batch");
      }))
    self.warn("the steps of srun are not recorded, so their job is shown");
  wanted.ended_since
    = wanted.jobs.empty() || options.has("starttime") ? *begin : 0;
  wanted.expands_arrays = options.has("array");
  if (wanted.users.empty() && wanted.jobs.empty() && !options.has("allusers"))
    wanted.users = {own_user()};
  auto jobs = COPPICE_TRY(find_jobs(self, wanted));
  // The cluster's clock may be ahead, and a tool must not miss its new job.
  if (*end < now)
    std::erase_if(jobs, [&](auto& x) { return x.submitted > *end; });
  return print_table(render_accounting(
    with_batch_steps(jobs, options),
    with_default(add_time_format(self, options), "SACCT_FORMAT",
                 {"format", "brief", "long"})));
}

const option_table& sinfo_options() {
  static const option_table out{
    "all|a dead|d exact|e format|o= Format|O= list-reasons|R local long|l "
    "Node|N "
    "nodes|n= noheader|h partition|p= responding|r sort|S= states|t= "
    "summarize|s",
    "clusters|cluster|M= federation hide noconvert verbose|v",
    "iterate|i= json reservation|T yaml"};
  return out;
}

command_result sinfo(session& self, const parsed_options& options) {
  self.warn(describe_without_effect(options.without_effect));
  auto cluster = COPPICE_TRY(self.complete_nodes());
  return print_table(render_partitions(
    cluster,
    with_default(options, "SINFO_FORMAT",
                 {"format", "Format", "long", "summarize", "list-reasons"})));
}

} // namespace coppice::slurm
