// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/child_processes.hpp"
#include "apps/slurm/resource_limits.hpp"
#include "apps/slurm/session.hpp"
#include "apps/slurm/step_parts.hpp"
#include "apps/slurm/step_registry.hpp"
#include "config/slurm/batch_script.hpp"
#include "config/slurm/job_values.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

// Starts the tasks of a step that belong on this node, as local processes.

namespace coppice::slurm {

namespace {

using namespace std::chrono_literals;

void copy_with_label(unique_fd from, unique_fd to, const std::string& label) {
  constexpr size_t max_line_bytes = 65'536;
  static std::mutex writing;
  std::string line;
  auto flush = [&] {
    const std::lock_guard guard{writing};
    return write_fully(to.get(), label + std::exchange(line, {}) + '\n');
  };
  read_chunks(from.get(), [&](std::string_view chunk) {
    return std::ranges::all_of(chunk, [&](char c) {
      if (c != '\n')
        line += c;
      return (c != '\n' && line.size() < max_line_bytes) || flush();
    });
  });
  if (!line.empty())
    flush();
}

/// Opens `pmi_descriptor` for the tasks, and returns its other end. Without it,
/// MPICH fails too, but gets no advice.
unique_fd listen_for_mpich() {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return {};
  const unique_fd theirs{ends[1]};
  dup2(theirs.get(), pmi_descriptor);
  return unique_fd{ends[0]};
}

class step_runner {
public:
  step_runner(session& self, const parsed_options& options, step_plan plan)
    : self_(self),
      options_(options),
      plan_(std::move(plan)) {}

  /// @pre Signals are blocked.
  int run(const step_part& part) {
    for (auto task : tasks_of_part(plan_, part.index))
      if (auto started
          = start_task(task, task_environment(options_, job_environment_, plan_,
                                              part, task));
          !started) {
        self_.report("error: " + started.error().message);
        code_ = 2;
        signal_tasks(SIGKILL);
        break;
      }
    if (!inputs_.empty())
      std::thread{copy_input, std::move(inputs_)}.detach();
    await_tasks();
    for (auto& x : labellers_)
      x.join();
    return code_;
  }

private:
  result<unique_fd> input_of(uint32_t task,
                             const std::map<char, std::string>& values) {
    auto name = options_.text("input", "all");
    auto only = parse_number(name);
    if (to_lower(name) != "all" && only != task)
      return open_input(only ? "none" : fill_file_pattern(name, values));
    if (only || plan_.tasks == 1)
      return unique_fd{};
    auto ends = COPPICE_TRY(create_pipe());
    inputs_.push_back(std::move(ends.second));
    return std::move(ends.first);
  }

  /// @param stream 1 or 2.
  result<unique_fd> output_of(uint32_t task, int stream,
                              const std::map<char, std::string>& values) {
    auto pattern = options_.text(
      stream == 2 && options_.has("error") ? "error" : "output", "all");
    auto path = fill_file_pattern(pattern, values);
    auto appends = appends_output(options_, job_environment_)
                   || (is_part_ && is_shared_output(pattern));
    auto file = to_lower(pattern) == "all"
                  ? unique_fd{fcntl(stream, F_DUPFD_CLOEXEC, 3)}
                  : open_output(path, !opened_.insert(path).second || appends);
    if (!file || !options_.has("label"))
      return file;
    auto ends = COPPICE_TRY(create_pipe());
    auto number = std::to_string(task);
    number.insert(0, std::to_string(plan_.tasks - 1).size() - number.size(),
                  ' ');
    labellers_.emplace_back(copy_with_label, std::move(ends.first),
                            std::move(file.value()), number + ": ");
    return std::move(ends.second);
  }

  result<> start_task(uint32_t task, const variables& environment) {
    auto values = file_pattern_values(environment);
    auto input = COPPICE_TRY(input_of(task, values));
    auto output = COPPICE_TRY(output_of(task, 1, values));
    auto errors = COPPICE_TRY(output_of(task, 2, values));
    auto argv = options_.arguments;
    const std::array streams{input.get(), output.get(), errors.get()};
    auto pid = start_program(argv, environment, streams);
    // After PATH, Slurm looks for the program in the working folder.
    if (!pid && argv[0].find('/') == std::string::npos
        && access(argv[0].c_str(), X_OK) == 0) {
      argv[0] = "./" + argv[0];
      pid = start_program(argv, environment, streams);
    }
    if (!pid)
      return pid.error();
    tasks_[pid.value()] = task;
    return ok();
  }

  void signal_tasks(int signal) const {
    for (auto [pid, task] : tasks_)
      signal_tree(pid, signal);
  }

  void await_tasks() {
    auto began = std::chrono::steady_clock::now();
    auto is_late = false;
    while (!tasks_.empty()) {
      if (auto signal = next_signal(1s).number; signal > step_signal_offset)
        signal_tasks(signal - step_signal_offset);
      auto overdue = std::chrono::steady_clock::now() - began
                     - std::chrono::seconds{plan_.time_limit};
      if (plan_.time_limit > 0 && overdue > 0s
          && (!is_late || overdue > kill_wait)) {
        if (!is_late)
          self_.report("error: *** STEP CANCELLED DUE TO TIME LIMIT ***");
        signal_tasks(std::exchange(is_late, true) ? SIGKILL : SIGTERM);
      }
      refuse_mpich();
      auto status = 0;
      for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
        if (auto ended = tasks_.extract(pid); ended && status != 0)
          record_failure(ended.mapped(), status);
    }
  }

  void refuse_mpich() {
    if (char x = 0; !pmi_ || recv(pmi_.get(), &x, 1, MSG_DONTWAIT) <= 0)
      return;
    self_.report("error: Coppice has no PMI; start MPI programs with mpirun");
    signal_tasks(SIGKILL);
    pmi_ = {};
  }

  void record_failure(uint32_t task, int status) {
    auto is_signal = WIFSIGNALED(status);
    self_.report("error: " + value_in(job_environment_, "SLURMD_NODENAME")
                 + ": task " + std::to_string(task) + ": "
                 + (is_signal ? strsignal(WTERMSIG(status))
                              : "Exited with exit code "
                                  + std::to_string(WEXITSTATUS(status))));
    code_ = std::max(code_, exit_code_of(status));
    if (options_.text("kill-on-bad-exit", "0") != "0")
      signal_tasks(SIGKILL);
  }

  session& self_;
  const parsed_options& options_;
  step_plan plan_;
  variables job_environment_ = own_environment();

  /// Another `srun` has started this one; see `run_parts`.
  bool is_part_ = job_environment_.contains(part_variable);
  unique_fd pmi_ = plan_.tasks > 1 ? listen_for_mpich() : unique_fd{};
  /// The numbers of the running tasks, by process id.
  std::map<pid_t, uint32_t> tasks_;
  /// Write ends of the pipes that copy standard input to the tasks.
  std::vector<unique_fd> inputs_;
  /// Threads that prefix output lines with the task number, for --label.
  std::vector<std::thread> labellers_;
  /// Output files that were already opened, and must not be truncated again.
  std::set<std::string> opened_;
  int code_ = 0;
};

/// Waits until other steps have freed enough on enough nodes.
std::vector<step_part>
await_resources(session& self, const parsed_options& options,
                const step_plan& plan, step_registry& registry) {
  auto id = value_in(own_environment(), "SLURM_JOB_ID");
  for (auto polls = 0;; ++polls) {
    if (auto parts = registry.try_to_take(plan); !parts.empty()) {
      if (polls > 0 && !options.has("quiet"))
        self.report("Step created for job " + id);
      return parts;
    }
    if (polls == 0 && !options.has("quiet"))
      self.report("Job " + id
                  + " step creation temporarily disabled, retrying "
                    "(Requested nodes are busy)");
    std::this_thread::sleep_for(100ms);
  }
}

} // namespace

command_result srun(session& self, const parsed_options& command_line) {
  auto options = with_srun_variables(command_line, own_environment());
  if (options.arguments.empty())
    return error{ec::conflict, "No command given to execute."};
  if (job_folder().empty())
    return srun_as_job(self, options);
  auto plan = COPPICE_TRY(plan_step(options, own_environment()));
  auto registry = COPPICE_TRY(step_registry::open_in(job_folder()));
  if (auto folder = options.text("chdir", "."); chdir(folder.c_str()) != 0)
    return error{ec::system_failure,
                 "cannot enter " + folder + ": " + std::strerror(errno)};
  if (auto part = parse_step_part(value_in(own_environment(), part_variable))) {
    follow_parent();
    set_own_limits(own_environment());
    return step_runner{self, options, plan}.run(*part);
  }
  for (auto& text : plan.warnings)
    self.warn(text);
  auto parts = await_resources(self, options, plan, registry);
  block_signals();
  auto step = registry.add_step();
  for (auto& part : parts)
    part.step = step;
  if (parts[0].ranks != std::vector{own_rank()})
    return run_parts(options, plan, parts);
  return run_local_part(
    [&] { return step_runner{self, options, plan}.run(parts[0]); });
}

} // namespace coppice::slurm
