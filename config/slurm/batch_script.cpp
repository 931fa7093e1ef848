// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/batch_script.hpp"

#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace coppice::slurm {

namespace {

const option_table& common_options() {
  static const option_table out{
    "begin|b= chdir|workdir|D= comment= constraint|C= cpus-per-gpu= "
    "cpus-per-task|c= dependency|d= error|e= exclude|x= exclusive? export= "
    "gpu-bind= gpus|G= gpus-per-node= gpus-per-task= gres= hold|H input|i= "
    "job-name|J= "
    "mail-type= mem= mem-per-cpu= mem-per-gpu= mincpus= nice? nodelist|w= "
    "nodes|N= ntasks|n= ntasks-per-gpu= ntasks-per-node|tasks-per-node= "
    "open-mode= output|o= overcommit|O partition|p= propagate? quiet|Q signal= "
    "time|t= wckey=",
    "account|A= acctg-freq= cluster-constraint= clusters|cluster|M= contiguous "
    "core-spec|S= cores-per-socket= cpu-freq= delay-boot= distribution|m= "
    "extra-node-info|B= gpu-freq= gres-flags= hint= licenses|L= "
    "mail-user= mcs-label= mem-bind= network= no-kill|k? ntasks-per-core= "
    "ntasks-per-socket= oversubscribe|s power= prefer= priority= profile= "
    "qos|q= reservation= sockets-per-node= spread-job switches= "
    "thread-spec= threads-per-core= time-min= tmp= use-min-nodes verbose|v",
    "bb= bbf= container= container-image= container-mounts= deadline= gid= "
    "gpus-per-socket= nodefile|F= reboot uid="};
  return out;
}

option_table with_common_options(const option_table& own) {
  auto& x = common_options();
  return {own.supported + ' ' + x.supported,
          own.without_effect + ' ' + x.without_effect,
          own.unsupported + ' ' + x.unsupported};
}

/// `SBATCH_NAME` sets the option `name`, except for these.
constexpr std::pair<std::string_view, std::string_view> renamed_variables[]
  = {{"array-inx", "array"},
     {"timelimit", "time"},
     {"mem-per-node", "mem"},
     {"debug", "verbose"}};

/// The variables that give `srun` default options.
constexpr std::pair<std::string_view, std::string_view> srun_variables[]
  = {{"SLURM_EXACT", "exact"},
     {"SLURM_KILL_BAD_EXIT", "kill-on-bad-exit"},
     {"SLURM_LABELIO", "label"},
     {"SLURM_OVERCOMMIT", "overcommit"},
     {"SLURM_OVERLAP", "overlap"},
     {"SLURM_GPU_BIND", "gpu-bind"},
     {"SRUN_CPUS_PER_TASK", "cpus-per-task"}};

/// Parses the value of a variable that stands for the option *name*. Returns
/// no options if that is not possible.
parsed_options option_in_variable(const std::string& name,
                                  const std::string& value,
                                  const option_table& table) {
  auto parsed = parse_options({"--" + name + '=' + value}, table);
  if (!parsed && value != "0" && to_lower(value) != "no")
    parsed = parse_options({"--" + name}, table);
  return parsed && parsed.value().has(name) ? parsed.value() : parsed_options{};
}

/// Splits the text after `#SBATCH` into words, handling quotes, escapes and
/// comments. Returns `nullopt` if a quote is not closed.
std::optional<words> directive_words(std::string_view line) {
  words out;
  auto is_in_word = false;
  char quote = 0;
  for (size_t i = 0; i < line.size() && (quote != 0 || line[i] != '#'); ++i) {
    auto c = line[i];
    if (quote == 0 && (c == ' ' || c == '\t')) {
      is_in_word = false;
      continue;
    }
    if (!std::exchange(is_in_word, true))
      out.emplace_back();
    if (c == '\\' && i + 1 < line.size())
      out.back() += line[++i];
    else if (quote == 0 ? c == '"' || c == '\'' : c == quote)
      quote = quote == 0 ? c : '\0';
    else
      out.back() += c;
  }
  return quote == 0 ? std::optional{out} : std::nullopt;
}

parsed_options options_in_variables(const variables& environment) {
  constexpr std::string_view prefix = "SBATCH_";
  parsed_options out;
  for (auto& [key, value] : environment) {
    if (!key.starts_with(prefix))
      continue;
    auto name = to_lower(key.substr(prefix.size()));
    std::ranges::replace(name, '_', '-');
    for (auto [from, to] : renamed_variables)
      if (name == from)
        name = to;
    // Users' scripts also define unrelated variables with this prefix.
    if (name != "wrap")
      out.override_with(option_in_variable(name, value, sbatch_options()));
  }
  return out;
}

/// Adds the options *x* to *to*. They override the same options, and also
/// alternatives: `--mem` replaces `--mem-per-cpu`.
void add_layer(parsed_options& to, const parsed_options& x) {
  for (auto& group : {words{"mem", "mem-per-cpu", "mem-per-gpu"},
                      words{"gres", "gpus", "gpus-per-node", "gpus-per-task"}})
    if (std::ranges::any_of(group, [&](auto& name) { return x.has(name); }))
      for (auto& name : group)
        to.erase(name);
  to.override_with(x);
}

} // namespace

const option_table& sbatch_options() {
  static const auto out = with_common_options(
    {"array|a= no-requeue parsable requeue test-only wait|W wrap=",
     "batch= get-user-env? ignore-pbs kill-on-invalid-dep= wait-all-nodes=",
     "export-file="});
  return out;
}

const option_table& srun_options() {
  static const auto out = with_common_options(
    {"exact jobid= kill-on-bad-exit|K? label|l mpi= overlap "
     "preserve-env|E pty relative|r= unbuffered|u whole",
     "accel-bind= cpu-bind|cpu_bind= disable-status|X "
     "resv-ports? slurmd-debug= wait|W=",
     "bcast? epilog= het-group= immediate|I? multi-prog "
     "prolog= task-epilog= task-prolog= test-only x11?"});
  return out;
}

const option_table& salloc_options() {
  static const auto out
    = with_common_options({"", "bell kill-command|K? no-bell wait-all-nodes=",
                           "immediate|I? no-shell x11?"});
  return out;
}

result<directives> read_directives(std::string_view script) {
  directives out;
  auto has_seen_command = false;
  for (size_t number = 1; !script.empty(); ++number) {
    auto line = script.substr(0, script.find('\n'));
    script.remove_prefix(std::min(line.size() + 1, script.size()));
    auto text
      = line.substr(std::min(line.find_first_not_of(" \t"), line.size()));
    has_seen_command |= !text.empty() && text[0] != '#';
    auto mark = text.substr(
      0, text.find_first_of(text.starts_with("#SBATCH") ? " \t-" : " \t"));
    auto* to = mark == "#SBATCH"    ? &out.sbatch
               : mark == "#COPPICE" ? &out.coppice
                                    : nullptr;
    if (!to && mark != "#PBS" && mark != "#BSUB")
      continue;
    auto place = "line " + std::to_string(number) + ": ";
    if (!to || has_seen_command || text != line) {
      if (out.warnings.empty())
        out.warnings.push_back(place + std::string{mark} + " is ignored"
                               + (!to ? ""
                                  : has_seen_command
                                    ? ", because it follows a command"
                                    : ", because it is indented"));
      continue;
    }
    auto found = directive_words(line.substr(mark.size()));
    if (!found)
      return error{ec::invalid_argument, place + "a quote is not closed"};
    to->insert(to->end(), found->begin(), found->end());
  }
  return out;
}

result<> check_script(std::string_view script) {
  auto refuse = [](const char* why) { return error{ec::conflict, why}; };
  if (script.find_first_not_of(" \t\r\n") == script.npos)
    return refuse("Batch script is empty!");
  if (!script.starts_with("#!"))
    return refuse("This does not look like a batch script. The first line must "
                  "start with #! followed by the path to an interpreter.");
  if (script.find('\0') != script.npos)
    return refuse("The batch script contains a NUL character.");
  if (script.find("\r\n") != script.npos)
    return refuse(
      "Batch script contains DOS line breaks instead of UNIX line breaks.");
  if (script.find('\r') < script.find('\n'))
    return refuse(
      "Batch script has carriage returns instead of UNIX line breaks.");
  return ok();
}

result<parsed_options> combine_options(const directives& script,
                                       const variables& environment,
                                       const parsed_options& command_line) {
  auto out = parse_options(script.sbatch, sbatch_options());
  if (!out)
    return out;
  if (auto& extra = out.value().arguments; !extra.empty())
    return error{ec::invalid_argument,
                 "Invalid directive found in batch script: "
                   + in_quotes(extra[0])};
  add_layer(out.value(), options_in_variables(environment));
  add_layer(out.value(), command_line);
  return out;
}

parsed_options with_srun_variables(parsed_options command_line,
                                   const variables& environment) {
  for (auto [variable, name] : srun_variables)
    if (auto value = value_in(environment, variable);
        !value.empty() && !command_line.has(name))
      command_line.override_with(
        option_in_variable(std::string{name}, value, srun_options()));
  return command_line;
}

bool starts_login_shell(const words& interpreter) {
  static const auto shells = split_list("bash sh dash ksh zsh", " ");
  auto is_shell = false;
  for (auto& word : split_list(join_list(interpreter, " "), " \t")) {
    if (is_shell && word.starts_with('-')
        && (word.starts_with("--") ? word == "--login"
                                   : word.find('l') != word.npos))
      return true;
    is_shell
      |= std::ranges::count(shells, word.substr(word.rfind('/') + 1)) > 0;
  }
  return false;
}

} // namespace coppice::slurm
