// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/attach/interactive.hpp"
#include "apps/commands/task/exec_spec.hpp"
#include "apps/commands/task/follow_run.hpp"
#include "apps/commands/task/split_option.hpp"
#include "apps/slurm/job_query.hpp"
#include "apps/slurm/resource_limits.hpp"
#include "config/slurm/allocation.hpp"
#include "config/slurm/batch_script.hpp"
#include "config/slurm/job_spec.hpp"
#include "config/slurm/job_step.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/spelling.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <ctime>
#include <iostream>
#include <thread>

// Submits jobs: sbatch, salloc, and srun outside of a job.

namespace coppice::slurm {

namespace {

/// Returns the file that *name* means: in the current folder, or else in PATH.
std::string find_script(const std::string& name) {
  if (name.find('/') == name.npos && access(name.c_str(), F_OK) != 0)
    for (auto& folder : split_list(value_in(own_environment(), "PATH"), ":"))
      if (std::error_code ignored;
          std::filesystem::is_regular_file(folder + '/' + name, ignored))
        return folder + '/' + name;
  return name;
}

result<job_script> read_job_script(const parsed_options& options) {
  auto& args = options.arguments;
  if (options.has("wrap") && !args.empty())
    return error{ec::conflict,
                 "Script arguments not permitted with --wrap option"};
  if (options.has("wrap"))
    return job_script{"wrap", "#!/bin/sh\n" + options.text("wrap") + '\n', {}};
  auto file = args.empty() ? "-" : find_script(args[0]);
  auto text = read_input("script", file);
  if (!text)
    return error{ec::conflict, "Unable to open file " + file};
  COPPICE_TRY(check_script(text.value()));
  if (args.empty())
    return job_script{"sbatch", text.value(), {}};
  return job_script{file, text.value(), {args.begin() + 1, args.end()}, true};
}

result<words> find_task_ids(session& self, job_filter filter) {
  filter.keeps_arrays_whole = true;
  auto jobs = COPPICE_TRY(find_jobs(self, filter));
  words out;
  for (auto& x : jobs)
    out.push_back(to_string(x.task));
  return out;
}

result<words> find_dependency(session& self, const std::string& text) {
  auto name = parse_job_name(text);
  auto out
    = name ? find_task_ids(self, {.jobs = {*name}, .ended_since = 0}) : words{};
  if (out && out.value().empty())
    return error{ec::conflict,
                 "Job dependency problem: there is no job " + in_quotes(text)};
  return out;
}

result<submitter> describe_submitter(session& self) {
  std::error_code why;
  auto folder = std::filesystem::current_path(why);
  if (why)
    return error{ec::system_failure,
                 "the current folder is unknown: " + why.message()};
  auto mask = umask(0);
  umask(mask);
  return submitter{
    own_user(),
    getuid(),
    own_host_name(),
    folder,
    mask,
    own_environment(),
    own_limits(),
    std::time(nullptr),
    make_idempotency_key(),
    [&self](const std::string& text) { return find_dependency(self, text); },
    [&self](const std::string& name) {
      return find_task_ids(self, {.users = {own_user()}, .names = {name}});
    }};
}

/// Applies the words of the `#COPPICE` lines.
result<> add_own_options(const words& given, proto::TaskSpec& spec) {
  boost::program_options::options_description known;
  declare_run_options(known);
  auto args = parse_arguments(given, known, false);
  auto okay = args ? expect_words(args.value(), 0, 0, "") : args.error();
  for (auto& name :
       split_list("script split max-failed keep-going wait follow json quiet "
                  "interactive tty "
                  "stdin folder input readonly-input output resume setup image",
                  " "))
    if (okay && args.value().has(name))
      okay = usage_error("--" + name + " does not work in a Slurm job");
  // These options would not update the SLURM_* variables that `srun` relies on.
  for (auto& name : split_list("cpus weight ram gpus nodes", " "))
    if (okay && args.value().has(name))
      okay = usage_error("instead of --" + name + ", use an #SBATCH line");
  if (okay && args.value().has("attempts")
      && spec.retry().retry_on() == proto::RETRY_ON_LOSS)
    spec.mutable_retry()->clear_retry_on();
  if (okay)
    okay = add_run_options(args.value(), spec);
  if (!okay)
    return error{ec::invalid_argument, "#COPPICE: " + okay.error().message};
  auto& exec = *spec.mutable_exec();
  if (exec.limits().ByteSizeLong() > 0)
    exec.mutable_env()->erase(limits_variable);
  for (auto& text : args.value().texts("private-env"))
    (*exec.mutable_env())[slurm_masked_variable]
      += text.substr(0, text.find('=')) + ',';
  for (auto& [name, value] : exec.env())
    exec.mutable_private_env()->erase(name);
  for (auto& name : exec.secrets())
    exec.mutable_private_env()->erase(name);
  return ok();
}

/// Lists the nodes. A new leader learns their sizes only from their next
/// keep-alives, so this waits briefly if the job depends on those sizes.
result<proto::NodesReply> nodes_for_job(session& self,
                                        const parsed_options& options) {
  constexpr auto max_retries = 50;
  for (auto retries = 0;; ++retries) {
    auto cluster = self.nodes();
    auto plan
      = cluster ? plan_allocation(options, cluster.value()) : cluster.error();
    if (!plan || !plan.value().is_provisional || retries == max_retries)
      return cluster;
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
  }
}

result<proto::TaskSpec> build_spec(session& self, const parsed_options& options,
                                   const job_script& script,
                                   const directives& lines) {
  auto who = COPPICE_TRY(describe_submitter(self));
  auto cluster = COPPICE_TRY(nodes_for_job(self, options));
  auto job = COPPICE_TRY(translate_job(options, script, who, cluster));
  auto& spec = job.spec;
  spec.set_product(self.cluster().value()->connection().product);
  COPPICE_TRY(lines.coppice.empty() ? result<>{ok()}
                                    : add_own_options(lines.coppice, spec));
  for (auto& warnings : {lines.warnings, job.warnings})
    for (auto& text : warnings)
      self.warn(text);
  for (auto& text : isatty(STDERR_FILENO) != 0 ? job.notes : words{})
    self.warn(text);
  if (auto folder = options.text("chdir", ".");
      access(folder.c_str(), F_OK) != 0)
    self.warn("the job will fail unless the folder " + in_quotes(folder)
              + " exists when it starts");
  return std::move(spec);
}

/// Returns the id of the new task, or `nullopt` after it has printed why not.
std::optional<task_id> submit_job(session& self, const proto::TaskSpec& spec) {
  auto& ctx = *self.cluster().value();
  auto item = start_with_items(ctx, spec);
  if (!item)
    return std::nullopt;
  return parse_task_id(item.value().id()).value();
}

/// Waits for a job, and returns the highest exit code of its elements.
command_result await_job(session& self, const task_id& id) {
  auto ctx = COPPICE_TRY(self.cluster());
  const client::long_wait wait{ctx->cluster()};
  proto::Request request;
  request.mutable_get()->add_ids(to_string(id));
  request.mutable_get()->set_wait_ms(2'000);
  for (auto has_finished = false; !has_finished;) {
    auto reply = COPPICE_TRY(self.ask(request));
    has_finished = std::ranges::all_of(reply.get().items(), [](auto& x) {
      return !x.has_task() || has_ended(x.task().state());
    });
  }
  auto jobs = COPPICE_TRY(find_jobs(self, {.jobs = {{id}}, .ended_since = 0}));
  uint64_t code = jobs.empty() ? 1 : 0;
  for (auto& x : jobs)
    if (x.state != "COMPLETED")
      code = std::max<uint64_t>(
        {code, 1,
         parse_number(split_list(x.fields["exitcode"], ":")[0], 255)
           .value_or(1)});
  return static_cast<int>(code);
}

/// Submits a job, and prints its output until it ends.
int follow_job(session& self, const parsed_options& options,
               proto::TaskSpec spec) {
  std::signal(SIGINT, SIG_DFL); // A shell ignores it in the background.
  run_follower follower{*self.cluster().value()};
  mirror_streams(spec);
  // Make SIGTERM and SIGHUP cancel the job, as Ctrl-C does.
  for (auto signal : {SIGTERM, SIGHUP})
    if (std::signal(signal, [](int) { raise(SIGINT); }) == SIG_IGN)
      std::signal(signal, SIG_IGN);
  auto id = submit_job(self, spec);
  if (id && !options.has("quiet"))
    self.report("job " + job_number(*id) + " queued and waiting for resources");
  return id ? static_cast<int>(follower.follow(to_string(*id), true)) : 1;
}

/// Runs the arguments on the first node of a new job, in this terminal.
command_result run_in_terminal(session& self, const parsed_options& options) {
  auto spec = COPPICE_TRY(
    build_spec(self, split_srun_options(options).first,
               {options.arguments[0], "", options.arguments}, {}));
  make_interactive(spec);
  terminal_user user{*self.cluster().value()};
  auto id = submit_job(self, spec);
  if (!id)
    return 1;
  if (!options.has("quiet"))
    self.report("job " + job_number(*id) + " queued and waiting for resources");
  return static_cast<int>(
    user.use(to_string(*id), terminal_user::cancel_waiting));
}

} // namespace

command_result sbatch(session& self, const parsed_options& command_line) {
  auto script = COPPICE_TRY(read_job_script(command_line));
  auto lines = COPPICE_TRY(read_directives(script.text));
  auto options
    = COPPICE_TRY(combine_options(lines, own_environment(), command_line));
  auto spec = COPPICE_TRY(build_spec(self, options, script, lines));
  if (options.has("test-only")) {
    self.report(
      "Job would use "
      + std::to_string(spec.weight() * std::max(spec.exec().nodes(), 1u))
      + " processors; it was not submitted");
    return 0;
  }
  auto id = submit_job(self, spec);
  if (!id)
    return 1;
  if (!options.has("quiet"))
    std::cout << (options.has("parsable") ? "" : "Submitted batch job ")
              << job_number(*id) << std::endl;
  return options.has("wait") ? await_job(self, *id) : 0;
}

command_result srun_as_job(session& self, const parsed_options& options) {
  if (options.has("jobid"))
    return error{ec::conflict,
                 "--jobid works only inside that job; use 'coppice exec'"};
  if (options.has("pty") && local_window_size())
    return run_in_terminal(self, options);
  if (options.has("pty"))
    self.warn("--pty is ignored without a terminal");
  auto [job, step] = split_srun_options(options);
  auto spec = COPPICE_TRY(build_spec(
    self, job, {options.arguments[0], "#!/bin/sh\nexec srun \"$@\"\n", step},
    {}));
  if (struct stat input{};
      fstat(STDIN_FILENO, &input) == 0
      && (S_ISFIFO(input.st_mode) || S_ISREG(input.st_mode))
      && !options.has("input"))
    self.warn("the job does not get this standard input; use --input FILE");
  return follow_job(self, options, spec);
}

command_result salloc(session& self, const parsed_options& given) {
  auto options = given;
  if (options.arguments.empty() && !local_window_size())
    return error{ec::conflict, "without a terminal, give a command to run"};
  if (options.arguments.empty())
    options.arguments = {value_in(own_environment(), "SHELL", "/bin/sh")};
  if (!options.has("job-name"))
    options.given.emplace_back("job-name", "interactive");
  if (local_window_size())
    return run_in_terminal(self, options);
  return follow_job(
    self, options,
    COPPICE_TRY(build_spec(
      self, split_srun_options(options).first,
      {options.arguments[0], "#!/bin/sh\nexec \"$@\"\n", options.arguments},
      {})));
}

} // namespace coppice::slurm
