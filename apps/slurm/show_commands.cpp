// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The subcommands of scontrol that change nothing.

#include "apps/slurm/job_query.hpp"
#include "config/slurm/job_tables.hpp"
#include "config/slurm/job_variables.hpp"
#include "config/slurm/node_table.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <fstream>
#include <iostream>

namespace coppice::slurm {

namespace {

command_result show_jobs(session& self, const words& names,
                         const parsed_options& options) {
  auto jobs = names.empty() ? find_jobs(self, {})
                            : find_named(self, names, {.ended_since = 0});
  if (!jobs && jobs.error().code == ec::not_found) {
    std::cerr << "slurm_load_jobs error: " << jobs.error().message << '\n';
    return 1;
  }
  COPPICE_TRY(jobs ? add_hosts(self, jobs.value()) : jobs.error());
  for (auto& x : jobs.value())
    std::cout << render_job_details(x, options);
  if (jobs.value().empty())
    std::cout << "No jobs in the system\n";
  return 0;
}

command_result show_places(session& self, const words& args, bool shows_nodes,
                           bool is_one_line) {
  auto names = expand_hosts(join_list(args));
  auto cluster
    = COPPICE_TRY(names ? self.complete_nodes()
                        : error{ec::invalid_argument, "host list is invalid"});
  auto details
    = (shows_nodes ? node_details : partition_details)(cluster, is_one_line);
  for (auto& name : *names)
    if (!details.contains(name)) {
      std::cout << (shows_nodes ? "Node " : "Partition ") << printable(name)
                << " not found\n";
      return 1;
    }
  for (auto& [name, text] : details)
    if (names->empty() || std::ranges::count(*names, name) > 0)
      std::cout << text;
  return 0;
}

command_result show_hosts(const words& args, bool compresses) {
  auto hosts = expand_hosts(
    args.empty() ? value_in(own_environment(), "SLURM_JOB_NODELIST") : args[0]);
  if (!hosts || hosts->empty())
    return error{ec::invalid_argument, "host list is empty or invalid"};
  std::cout << (compresses ? compress_hosts(*hosts) : join_list(*hosts, "\n"))
            << '\n';
  return 0;
}

command_result show_config() {
  // Toil derives its polling interval from SchedulerTimeSlice.
  std::cout << "ClusterName             = coppice\n"
            << "JobRequeue              = 1\n"
            << "KillWait                = " << kill_wait.count() << " sec\n"
            << "MaxArraySize            = " << max_array_size << '\n'
            << "MinJobAge               = 300 sec\n"
            << "SchedulerTimeSlice      = 2 sec\n";
  return 0;
}

} // namespace

command_result show_entity(session& self, const words& args,
                           const parsed_options& options) {
  auto entity = args.empty() ? "" : to_lower(args[0]);
  words rest{args.begin() + (args.empty() ? 0 : 1), args.end()};
  if (auto equals = entity.find('='); equals != entity.npos)
    rest.push_back(args[0].substr(equals + 1));
  if (entity.starts_with("job"))
    return show_jobs(self, rest, add_time_format(self, options));
  if (entity.starts_with("node") || entity.starts_with("part"))
    return show_places(self, rest, entity[0] == 'n', options.has("oneliner"));
  if (entity.starts_with("hostname") || entity.starts_with("hostlist"))
    return show_hosts(rest, entity.starts_with("hostlist"));
  if (entity.starts_with("conf"))
    return show_config();
  return error{ec::invalid_argument,
               "Coppice can show job, node, partition, hostnames, hostlist and "
               "config, but not "
                 + in_quotes(entity)};
}

command_result write_batch_script(session& self, const words& args) {
  if (args.size() < 2 || args.size() > 3 || to_lower(args[0]) != "batch_script")
    return error{ec::invalid_argument,
                 "Coppice can write only batch_script JOB [FILE]"};
  auto jobs = COPPICE_TRY(find_named(
    self, {args[1]}, {.ended_since = 0, .keeps_arrays_whole = true}));
  auto task = COPPICE_TRY(get_task_of(self, jobs[0]));
  auto& script = task.spec().exec().stdin();
  auto file = args.size() > 2 ? args[2] : "slurm-" + args[1] + ".sh";
  if (file == "-")
    std::cout << script;
  else if (std::ofstream out{file}; (out << script).flush())
    std::cout << "batch script for job " << args[1] << " written to " << file
              << '\n';
  else
    return error{ec::system_failure, "cannot write " + in_quotes(file)};
  return 0;
}

} // namespace coppice::slurm
