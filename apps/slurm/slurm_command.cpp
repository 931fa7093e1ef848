// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/slurm_command.hpp"

#include "apps/slurm/session.hpp"
#include "config/slurm/batch_script.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <iostream>

namespace coppice::slurm {

namespace {

constexpr auto slurm_help
  = "coppice slurm - run Slurm's commands on this cluster\n"
    "\n"
    "Usage: coppice slurm COMMAND ...\n"
    "       coppice slurm link FOLDER\n"
    "\n"
    "COMMAND is sbatch, srun, salloc, squeue, sacct, scancel, sinfo,\n"
    "scontrol, sacctmgr or sshare.\n"
    "\n"
    "The commands take Slurm's options, and print what Slurm prints. Each job\n"
    "runs in a folder that its nodes must share with you.\n"
    "\n"
    "'link' creates the commands in FOLDER. With that folder in your PATH,\n"
    "scripts and workflow tools that call them run unchanged.\n"
    "\n"
    "Example: coppice slurm sbatch --mem=4G job.sh\n";

struct slurm_command {
  std::string_view name;
  const char* synopsis;
  const option_table& (*options)();
  command_result (*run)(session&, const parsed_options&);
  /// The first positional argument starts another command line, so option
  /// parsing stops there.
  bool runs_program = false;
};

constexpr slurm_command slurm_commands[] = {
  {"sbatch", "[SCRIPT [ARGUMENT...]]", sbatch_options, sbatch, true},
  {"srun", "COMMAND [ARGUMENT...]", srun_options, srun, true},
  {"salloc", "[COMMAND [ARGUMENT...]]", salloc_options, salloc, true},
  {"sacctmgr", "list|show user|account|association|qos ...", sacctmgr_options,
   sacctmgr},
  {"sshare", "", sshare_options, sshare},
  {"squeue", "", squeue_options, squeue},
  {"sacct", "", sacct_options, sacct},
  {"sinfo", "", sinfo_options, sinfo},
  {"scancel", "[JOB...]", scancel_options, scancel},
  {"scontrol",
   "COMMAND\n\nCommands: show job|node|partition [NAME], show hostnames "
   "[LIST],\nshow hostlist LIST, show config, hold JOB, release JOB, requeue "
   "JOB,\nupdate JobId=JOB TimeLimit=TIME|Name=NAME|ArrayTaskThrottle=N,\n"
   "write batch_script JOB [FILE], ping, version",
   scontrol_options, scontrol},
};

command_result run_parsed(session& self, const slurm_command& x,
                          const words& args) {
  auto options = COPPICE_TRY(parse_options(args, x.options(), x.runs_program));
  if (options.has("version"))
    std::cout << slurm_version << '\n';
  else if (options.has("help") || options.has("usage"))
    std::cout << "Usage: " << x.name << " [options] " << x.synopsis << '\n'
              << describe_options(x.options())
              << "\nThis is Coppice. See reference/slurm.md in its manual.\n";
  else if (!x.runs_program && x.synopsis[0] == '\0'
           && !options.arguments.empty())
    return error{ec::invalid_argument,
                 "Unrecognized option: " + in_quotes(options.arguments[0])};
  else
    return x.run(self, options);
  return 0;
}

command_result dispatch(session& self, const std::string& name,
                        const words& args) {
  if (auto* x = std::ranges::find(slurm_commands, name, &slurm_command::name);
      x != std::end(slurm_commands))
    return run_parsed(self, *x, args);
  if (name == "wrap")
    return wrap_job(self, args);
  if (name == "mpi")
    return wrap_mpi(args);
  if (name == "mpirun" && !args.empty())
    return exec_mpirun(args, own_environment());
  if (name == "reach")
    return reach_node(self, args);
  if (name == "relay")
    return relay_step(args);
  if (name == "link" && args.size() == 1 && !args[0].starts_with('-')) {
    COPPICE_TRY(create_links(args[0], command_names()));
    return command_result{0};
  }
  auto wants_help = name == "--help" || name == "-h";
  (wants_help ? std::cout : std::cerr) << slurm_help;
  return wants_help ? 0 : 2;
}

} // namespace

words command_names() {
  words out;
  for (auto& x : slurm_commands)
    out.emplace_back(x.name);
  return out;
}

bool is_slurm_command(std::string_view name) {
  return std::ranges::count(slurm_commands, name, &slurm_command::name) > 0;
}

int run_slurm_command(const std::vector<std::string>& args) {
  auto name = args.empty() ? "" : args[0];
  session self{is_slurm_command(name) ? name : "coppice"};
  auto code
    = dispatch(self, name, {args.begin() + (args.empty() ? 0 : 1), args.end()});
  if (!std::cout.flush())
    code = error{ec::system_failure, "cannot write the output"};
  if (code)
    return code.value();
  self.report("error: " + code.error().message);
  return code.error().code == ec::invalid_argument
             && (name == "sbatch" || name == "srun")
           ? 255
           : 1;
}

} // namespace coppice::slurm
