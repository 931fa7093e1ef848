// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/split_option.hpp"
#include "apps/slurm/child_processes.hpp"
#include "apps/slurm/job_query.hpp"
#include "apps/slurm/resource_limits.hpp"
#include "apps/slurm/step_registry.hpp"
#include "apps/slurm/step_server.hpp"
#include "config/slurm/batch_script.hpp"
#include "config/slurm/job_spec.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/os/files.hpp"
#include "runtime/spec/script.hpp"

#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <ctime>
#include <fstream>
#include <future>
#include <iostream>
#include <thread>
#include <utility>

// The first process of each job. It sets Slurm's variables, opens the output
// files, starts the script, and passes signals on.

namespace coppice::slurm {

namespace {

using namespace std::chrono_literals;

/// How much of a failed job's output goes into the log of its task.
constexpr off_t output_end_bytes = 2'048;

/// How long the wrapper waits for the signal that follows `whole_job_signal`.
constexpr std::chrono::milliseconds whole_job_patience = 10s;

/// Fetches the job's own task; gives up after *timeout*.
std::optional<proto::Task> fetch_own_task(const std::string& id,
                                          std::chrono::seconds timeout) {
  std::promise<std::optional<proto::Task>> promise;
  auto answer = promise.get_future();
  std::thread{[id, promise = std::move(promise)]() mutable {
    session own{"coppice"};
    auto found = get_tasks(own, {id});
    promise.set_value(found && !found.value().empty()
                        ? std::optional{found.value()[0]}
                        : std::nullopt);
  }}.detach();
  return answer.wait_for(timeout) == std::future_status::ready ? answer.get()
                                                               : std::nullopt;
}

class job_wrapper {
public:
  /// @param args The task's script, `job_mark`, the name of the job's script,
  ///             and its arguments.
  command_result run(const words& args) {
    block_signals();
    auto id = parse_task_id(get("COPPICE_TASK_ID"));
    if (!id || !environment_.contains(uid_variable))
      return error{ec::invalid_argument, "only a job of sbatch can run this"};
    if (args.size() < 3 || args[1] != job_mark)
      return error{ec::invalid_argument,
                   "the command of a Slurm job cannot be changed; submit it "
                   "again with sbatch"};
    folder_ = std::filesystem::path{get("COPPICE_ATTEMPT_FOLDER")} / "slurm";
    auto text = is_interactive_ ? "" : COPPICE_TRY(read_input("script", "-"));
    COPPICE_TRY(enter_job(environment_, count_restarts(id.value()), text));
    auto argv = is_interactive_ ? words{} : prepare_script(text);
    set_own_limits(environment_);
    auto tmpdir_warning = prepare_tmpdir();
    auto served = argv ? serve_steps() : argv.error();
    if (served && rank() > 0)
      return await_stop();
    COPPICE_TRY(served ? open_streams() : served.error());
    write_fully(error_stream(), tmpdir_warning);
    argv.value().insert(argv.value().end(), args.begin() + 3, args.end());
    auto script = start_program(argv.value(), environment_,
                                {input_.get(), output_.get(), errors_.get()});
    if (!script) {
      write_fully(errors_.get(),
                  "slurmstepd: error: " + script.error().message + '\n');
      return script.error();
    }
    return conclude(await_script(script.value()));
  }

private:
  /// Returns the value of the job's environment variable *name*.
  std::string get(std::string_view name) const {
    return value_in(environment_, name);
  }

  int error_stream() const {
    return errors_ ? errors_.get() : STDERR_FILENO;
  }

  uint32_t rank() const {
    return static_cast<uint32_t>(parse_number(get("COPPICE_RANK")).value_or(0));
  }

  uint32_t count_restarts(const task_id& id) const {
    // Attempts that a node refused to start do not count as restarts.
    auto earlier = parse_number(get("COPPICE_ATTEMPT")).value_or(1) - 1;
    auto task = earlier > 0 ? fetch_own_task(to_string(id), 10s) : std::nullopt;
    return task ? count_past_runs(*task) : static_cast<uint32_t>(earlier);
  }

  /// Creates the submitter's TMPDIR if this node does not have it. If that
  /// fails, falls back to /tmp, and returns a line for the job's output.
  std::string prepare_tmpdir() {
    auto folder = get("TMPDIR");
    if (std::error_code ignored;
        std::filesystem::create_directories(folder, ignored))
      chmod(folder.c_str(), 0700);
    if (access((folder + "/.").c_str(), W_OK | X_OK) == 0)
      return {};
    environment_["TMPDIR"] = "/tmp";
    return "slurmstepd: error: Unable to use TMPDIR [" + folder
           + "]; setting it to /tmp\n";
  }

  /// Writes the job script, and returns the command line that runs it.
  result<words> prepare_script(const std::string& text) {
    auto file = folder_ / "slurm_script";
    if (std::ofstream out{file};
        !(out << text).flush() || chmod(file.c_str(), 0700) != 0)
      return error{ec::system_failure, "cannot write " + file.string()};
    auto argv = interpreter_of(text);
    // The profile may replace PATH, so the links are added after it has run.
    if (starts_login_shell(argv))
      argv.insert(
        argv.end(),
        {"-c", R"(PATH="$COPPICE_ATTEMPT_FOLDER/slurm/bin:$PATH"; . "$0")"});
    argv.push_back(file);
    return argv;
  }

  result<> serve_steps() {
    if (!environment_.contains("COPPICE_HOSTFILE"))
      return ok();
    server_ = COPPICE_TRY(step_server::start(folder_, environment_));
    return ok();
  }

  /// Only the first node of a job runs its script.
  int await_stop() const {
    while (!next_signal(1h).is_stop)
      continue;
    server_->await_parts();
    return 0;
  }

  result<> open_streams() {
    if (is_interactive_)
      return ok();
    auto values = file_pattern_values(environment_);
    input_ = COPPICE_TRY(open_input(fill_file_pattern(
      value_in(environment_, input_variable, "none"), values)));
    auto output = fill_file_pattern(get(output_variable), values);
    error_path_ = environment_.contains(error_variable)
                    ? fill_file_pattern(get(error_variable), values)
                    : output;
    if (output.empty())
      return ok(); // `srun` follows the log of the task.
    for (auto [path, stream] :
         {std::pair{&output, &output_}, {&error_path_, &errors_}}) {
      *stream
        = COPPICE_TRY(open_output(*path, get(open_mode_variable) == "append"));
    }
    std::cout << "the output of this job is in "
              << (std::filesystem::path{get("PWD")} / output).string()
              << std::endl;
    return ok();
  }

  /// Returns the wait status of the script.
  int await_script(pid_t script) {
    auto is_for_all = false;
    for (auto status = 0;;) {
      auto signal = next_signal(is_for_all ? whole_job_patience : 1h);
      if (signal.is_stop) {
        print_cancellation_notice();
      } else if (signal.number > step_signal_offset) {
        signal_steps(signal.number - step_signal_offset);
      } else if (signal.number == whole_job_signal) {
        is_for_all = true;
      } else if (signal.number == 0) {
        if (std::exchange(is_for_all, false))
          kill(script, whole_job_signal); // A user has sent just this signal.
      } else if (signal.number != SIGCHLD && !is_from_terminal(signal.number)) {
        forward(script, signal.number,
                std::exchange(is_for_all, false)
                  || take_pending_signal(whole_job_signal));
      }
      if (waitpid(script, &status, WNOHANG) == script)
        return status;
    }
  }

  /// Returns whether the script has got this signal, too.
  bool is_from_terminal(int signal) const {
    return is_interactive_
           && std::ranges::contains(
             std::array{SIGINT, SIGQUIT, SIGTSTP, SIGWINCH}, signal);
  }

  /// Sends a signal to the script, or once to each process of the job.
  void forward(pid_t script, int signal, bool is_for_all) const {
    auto steps = running_steps();
    // The script may have replaced itself with `srun`.
    auto is_step = std::ranges::count(steps, script) > 0;
    if (is_for_all && !is_step)
      signal_tree(script, signal, steps);
    if (is_for_all)
      signal_steps(signal);
    else
      kill(script, signal);
  }

  std::vector<pid_t> running_steps() const {
    auto steps = step_registry::open_in(folder_);
    return steps ? steps.value().running_steps() : std::vector<pid_t>{};
  }

  void signal_steps(int signal) const {
    for (auto pid : running_steps())
      kill(pid, step_signal_offset + signal);
  }

  void print_cancellation_notice() {
    if (std::exchange(is_stopping_, true))
      return;
    auto now = std::time(nullptr);
    auto task
      = fetch_own_task(get("COPPICE_TASK_ID"), 1s).value_or(proto::Task{});
    auto is_late
      = task.deadline_ms() != 0 && task.deadline_ms() / 1'000 <= now + 1;
    write_fully(error_stream(),
                "slurmstepd: error: *** JOB " + get("SLURM_JOB_ID") + " ON "
                  + get("SLURMD_NODENAME") + " CANCELLED AT " + format_date(now)
                  + (is_late ? " DUE TO TIME LIMIT" : "") + " ***\n");
  }

  /// Copies the end of the job's error file to the task's log, so that `coppice
  /// task` and the dashboard can show why the job failed.
  void log_end_of_output() const {
    struct stat file{};
    if (stat(error_path_.c_str(), &file) != 0 || !S_ISREG(file.st_mode))
      return;
    auto opened = open_input(error_path_);
    auto begin = std::max<off_t>(file.st_size - output_end_bytes, 0);
    if (auto text
        = opened ? read_part(opened.value().get(), static_cast<uint64_t>(begin),
                             output_end_bytes, error_path_)
                 : opened.error())
      write_fully(STDERR_FILENO, text.value());
  }

  /// Exits with the script's exit code, or dies of the same signal.
  int conclude(int status) {
    // If a requeue is pending, wait for the worker to stop the job: an attempt
    // that ends by itself is not restarted.
    auto give_up_at = std::chrono::steady_clock::now() + 2min;
    while (!is_stopping_
           && access((folder_ / requeue_mark).c_str(), F_OK) == 0) {
      if (next_signal(1s).is_stop)
        print_cancellation_notice();
      if (std::chrono::steady_clock::now() >= give_up_at)
        return 1;
    }
    if (status != 0)
      log_end_of_output();
    if (!WIFSIGNALED(status))
      return WEXITSTATUS(status);
    sigset_t fatal;
    sigemptyset(&fatal);
    sigaddset(&fatal, WTERMSIG(status));
    std::signal(WTERMSIG(status), SIG_DFL);
    pthread_sigmask(SIG_UNBLOCK, &fatal, nullptr);
    raise(WTERMSIG(status));
    return 128 + WTERMSIG(status);
  }

  variables environment_ = own_environment();
  std::filesystem::path folder_;
  std::optional<step_server> server_;
  unique_fd input_;
  unique_fd output_;
  unique_fd errors_;
  std::string error_path_;
  bool is_stopping_ = false;
  /// The job has no script, and its arguments are a command for the terminal.
  bool is_interactive_ = isatty(STDIN_FILENO) != 0;
};

} // namespace

result<> enter_job(variables& job, uint32_t restarts, std::string_view script) {
  auto id = COPPICE_TRY(parse_task_id(value_in(job, "COPPICE_TASK_ID")));
  auto rank = static_cast<uint32_t>(
    parse_number(value_in(job, "COPPICE_RANK")).value_or(0));
  words hosts;
  std::ifstream file{value_in(job, "COPPICE_HOSTFILE")};
  for (std::string line; std::getline(file, line);)
    hosts.push_back(line);
  auto own = instance_variables(
    {id, own_host_name(), restarts,
     rank == 0 ? choose_node_list(hosts, job) : hosts, rank},
    job);
  if (rank == 0 && !hosts.empty())
    own[addresses_variable] = join_list(hosts);
  own["SLURM_JOB_UID"] = std::to_string(getuid());
  own["SLURM_JOB_GID"] = std::to_string(getgid());
  own["SLURM_TASK_PID"] = std::to_string(getpid());
  auto links = value_in(job, "COPPICE_ATTEMPT_FOLDER") + "/slurm/bin";
  own["PATH"] = links + ':' + value_in(job, "PATH");
  if (std::error_code ignored;
      std::filesystem::equivalent(value_in(job, pwd_variable), ".", ignored))
    own["PWD"] = value_in(job, pwd_variable);
  own.merge(job);
  job = std::move(own);
  if (rank == 0)
    job.merge(open_mpi_variables(hosts, job, script));
  auto names = command_names();
  names.emplace_back("coppice");
  return create_links(links, names);
}

command_result wrap_job(session&, const words& args) {
  return job_wrapper{}.run(args);
}

} // namespace coppice::slurm
