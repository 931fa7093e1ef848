// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/step_parts.hpp"

#include "apps/slurm/child_processes.hpp"
#include "apps/slurm/resource_limits.hpp"
#include "config/slurm/job_values.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/text/strings.hpp"

#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <set>
#include <thread>

namespace coppice::slurm {

namespace {

void signal_parts(const std::set<pid_t>& running, int signal) {
  for (auto pid : running)
    kill(pid, step_signal_offset + signal);
}

/// Passes signals on until all parts have ended, and returns the highest exit
/// code. A SIGTERM that is meant for `srun` itself ends the step.
int await_parts(std::set<pid_t> running, bool kills_on_failure) {
  using clock = std::chrono::steady_clock;
  auto code = 0;
  auto kill_at = clock::time_point::max();
  while (!running.empty()) {
    auto [number, looks_like_stop] = next_signal(std::chrono::seconds{1});
    // `timeout` signals its own process group just as a worker does the job's.
    auto is_stop = looks_like_stop && getpgrp() == getsid(0);
    if (number > step_signal_offset)
      signal_parts(running, number - step_signal_offset);
    else if (number != 0 && number != SIGCHLD && number <= max_step_signal
             && !is_stop)
      signal_parts(running, number);
    if (number == SIGTERM && !is_stop)
      kill_at = std::min(kill_at, clock::now() + kill_wait);
    auto status = 0;
    for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
      if (running.erase(pid) > 0)
        code = std::max(code, exit_code_of(status));
    if (clock::now() >= kill_at || (kills_on_failure && code != 0))
      signal_parts(running, SIGKILL);
  }
  return code;
}

class part_runner {
public:
  part_runner(parsed_options options, const step_plan& plan)
    : options_(std::move(options)),
      plan_(plan) {
    std::error_code ignored;
    options_.erase("chdir");
    options_.given.emplace_back("chdir",
                                std::filesystem::current_path(ignored));
  }

  command_result run(const std::vector<step_part>& parts) {
    auto okay = truncate_shared_outputs(parts[0]);
    for (auto i = parts.begin(); okay && i != parts.end(); ++i)
      okay = start(*i);
    if (!okay)
      signal_parts(running_, SIGKILL);
    if (!inputs_.empty())
      std::thread{copy_input, std::move(inputs_)}.detach();
    auto code
      = await_parts(running_, options_.text("kill-on-bad-exit", "0") != "0");
    return okay ? command_result{code} : okay.error();
  }

private:
  result<> truncate_shared_outputs(const step_part& first) const {
    auto values
      = file_pattern_values(task_environment(options_, job_, plan_, first, 0));
    for (auto* name : {"output", "error"})
      if (auto pattern = options_.text(name, "all");
          to_lower(pattern) != "all" && is_shared_output(pattern))
        COPPICE_TRY(open_output(fill_file_pattern(pattern, values),
                                appends_output(options_, job_)));
    return ok();
  }

  result<unique_fd> input_of(const step_part& part) {
    auto name = options_.text("input", "all");
    auto only = parse_number(name);
    if (to_lower(name) != "all"
        && !(only
             && std::ranges::count(tasks_of_part(plan_, part.index), *only)
                  > 0))
      return open_input("none");
    auto ends = COPPICE_TRY(create_pipe());
    inputs_.push_back(std::move(ends.second));
    return std::move(ends.first);
  }

  result<> start(const step_part& part) {
    auto rank = part.ranks.at(part.index);
    // Each node numbers the steps that begin there.
    auto name = std::to_string(own_rank()) + '.' + std::to_string(part.step);
    words argv{job_folder() / "bin" / "coppice", "slurm", "srun"};
    if (rank != own_rank())
      argv = {argv[0], "slurm", "reach", std::to_string(rank), name};
    std::ranges::move(srun_arguments(options_), std::back_inserter(argv));
    auto environment = job_;
    environment[part_variable] = to_string(part);
    export_own_limits(environment);
    auto input = COPPICE_TRY(input_of(part));
    auto pid
      = COPPICE_TRY(start_program(argv, environment, {input.get(), -1, -1}));
    running_.insert(pid);
    return ok();
  }

  parsed_options options_;
  const step_plan& plan_;
  variables job_ = own_environment();
  std::set<pid_t> running_;

  /// Write ends of the pipes that copy standard input to the parts.
  std::vector<unique_fd> inputs_;
};

} // namespace

uint32_t own_rank() {
  auto job = own_environment();
  auto is_spread = value_in(job, "SLURM_JOB_NUM_NODES", "1") != "1";
  return static_cast<uint32_t>(
    is_spread ? parse_number(value_in(job, "COPPICE_RANK")).value_or(0) : 0);
}

bool is_shared_output(std::string_view pattern) {
  auto on = [&](const char* x) {
    return fill_file_pattern(pattern, {{'t', x}, {'n', x}, {'N', x}});
  };
  return on("0") == on("1");
}

bool appends_output(const parsed_options& options, const variables& job) {
  return to_lower(options.text("open-mode", value_in(job, open_mode_variable)))
    .starts_with('a');
}

command_result run_parts(const parsed_options& options, const step_plan& plan,
                         const std::vector<step_part>& parts) {
  return part_runner{options, plan}.run(parts);
}

command_result run_local_part(const std::function<int()>& run) {
  auto parent = getpid();
  auto child = fork();
  if (child < 0)
    return error{ec::system_failure,
                 std::string{"cannot start the step: "} + std::strerror(errno)};
  if (child > 0)
    return await_parts({child}, false);
  follow_parent();
  _exit(getppid() == parent ? run() : 1);
}

void follow_parent() {
  block_signals();
  prctl(PR_SET_PDEATHSIG, step_signal_offset + SIGKILL);
}

} // namespace coppice::slurm
