// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/commands.hpp"

#include "apps/cli/command_list.hpp"
#include "apps/client/profile.hpp"
#include "apps/render/text.hpp"
#include "config/node/saved_managers.hpp"
#include "config/node/values.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/task_token.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <sstream>
#include <string_view>
#include <utility>

namespace po = boost::program_options;

namespace coppice {

namespace {

constexpr const char* address_variable = "COPPICE_ADDRESS";

constexpr auto longest_patience = std::chrono::hours{24 * 365};

const char* exit_codes
  = "Exit codes: 0 success; 1 the work it waited for failed; 2 wrong usage or\n"
    "an unreadable file; 3 no cluster reached; 4 refused by the cluster.\n";

struct command_group {
  const char* purpose;
  std::vector<command> commands;
};

std::vector<command_group> command_groups() {
  return {
    {"Set up a cluster",
     {init_command_info, invite_command_info, join_command_info}},
    {"Run tasks",
     {run_command_info, submit_command_info, cancel_command_info,
      pause_command_info, resume_command_info, change_command_info,
      retry_command_info, approve_command_info, reject_command_info}},
    {"Monitor tasks",
     {status_command_info, tasks_command_info, task_command_info,
      watch_command_info, explain_command_info, logs_command_info,
      files_command_info, get_command_info}},
    {"Access a running task",
     {exec_command_info, signal_command_info, forward_command_info}},
    {"Flows, triggers and services",
     {apply_command_info, flow_command_info, trigger_command_info,
      emit_command_info, service_command_info}},
    {"Inside a task",
     {progress_command_info, stage_command_info, checkpoint_command_info,
      result_command_info}},
    {"Users, access and fair shares",
     {tls_command_info, login_command_info, whoami_command_info,
      member_command_info, token_command_info, products_command_info,
      product_command_info, usage_command_info}},
    {"Operate a cluster",
     {nodes_command_info, environments_command_info, drain_command_info,
      release_command_info, regenerate_command_info, regenerations_command_info,
      forget_command_info, stop_command_info, events_command_info,
      managers_command_info, manager_command_info, shards_command_info,
      backup_command_info, bench_command_info}},
    {"Debug a node",
     {shell_command_info, tree_command_info, top_command_info,
      inspect_command_info, trace_command_info, restart_command_info,
      kill_command_info, send_command_info, log_command_info}},
  };
}

po::options_description options_of(const command& x) {
  po::options_description result{"Options"};
  if (x.declare != nullptr)
    x.declare(result);
  if (x.remote)
    result.add_options()(
      x.own_c ? "connect" : "connect,c", text_value("HOST:PORT[,...]"),
      "one or more managers of the cluster (default: $COPPICE_ADDRESS, the "
      "managers saved by 'coppice join', or 127.0.0.1:7401)")(
      "patience", text_value("TIME"),
      "timeout for the first connection (default 4s); a lost connection is "
      "retried for at least 60s");
  result.add_options()("help,h", "show this help");
  if (x.short_help != nullptr)
    result.add_options()("help-all", "show the whole help");
  return result;
}

const command* find_command(const std::string& name) {
  auto& table = all_commands();
  auto i = std::find_if(table.begin(), table.end(),
                        [&](const command& x) { return name == x.name; });
  return i != table.end() ? &*i : nullptr;
}

error unknown_command(const std::string& name) {
  std::vector<std::string> names{"node",  "restore", "check",
                                 "slurm", "help",    "--version"};
  for (auto& x : all_commands())
    names.emplace_back(x.name);
  auto text = "there is no command " + quote(name);
  if (name.starts_with("-"))
    text += "; options follow the command, as in 'coppice tasks --json'";
  else if (auto similar = nearest(name, names); !similar.empty())
    text += "; did you mean '" + similar + "'?";
  return usage_error(text);
}

constexpr auto profile_source = "the profile beside the credential";

/// Returns what names the managers, and their addresses.
std::pair<std::string, std::string>
named_managers(const arguments& args, const proto::ClientProfile& profile) {
  if (args.has("connect"))
    return {"--connect", args.text("connect")};
  if (auto* value = std::getenv(address_variable); value && *value != '\0')
    return {address_variable, value};
  std::vector<std::string> all{profile.managers().begin(),
                               profile.managers().end()};
  if (!profile.managers_file().empty())
    if (auto saved = read_managers(profile.managers_file()))
      for (auto& x : saved.value())
        if (std::ranges::count(all, to_string(x.address)) == 0)
          all.push_back(to_string(x.address));
  return {profile_source,
          all.empty() ? to_string(client_options{}.address) : join(all, ",")};
}

result<> read_connection(const arguments& args, client_options& result) {
  result.credential = find_client_credential();
  auto profile = COPPICE_TRY(load_profile(result.credential));
  result.product = profile.product();
  auto [source, text] = named_managers(args, profile);
  result.adds_managers = source == profile_source;
  // The token of an attempt goes only to the address that came with it.
  if (auto* own = std::getenv("COPPICE_TASK_ADDRESS"); own && own == text)
    if (auto* token = std::getenv("COPPICE_TASK_TOKEN"))
      result.task_token = task_in_token(token).empty() ? "" : token;
  result.is_named
    = args.has("connect")
      || (source == address_variable && result.task_token.empty());
  // Without TLS, a task gets the address of one manager, which may be down.
  if (auto* all = std::getenv("COPPICE_TASK_MANAGERS");
      all && source == address_variable
      && std::string_view{all}.starts_with(text + ','))
    text = all;
  // Tasks may get the name of their node's local socket.
  auto addresses = text.starts_with('@') ? std::vector(1, host_port{text, 0})
                                         : parse_host_ports(text);
  if (!addresses)
    return usage_error(source + ": " + addresses.error().message);
  if (addresses.value().empty())
    return usage_error(source + ": " + quote(text) + " names no manager");
  result.address = addresses.value().front();
  result.others.assign(addresses.value().begin() + 1, addresses.value().end());
  auto patience = COPPICE_TRY(args.duration(
    "patience", std::chrono::milliseconds{100}, longest_patience));
  if (patience) {
    result.patience = *patience;
    result.wait_persistence.reset();
    result.persistence = std::max(result.persistence, result.patience);
  }
  return ok();
}

/// Examines the terminal at *fd*, if it is one.
screen screen_of(int fd) {
  screen result;
  auto* term = std::getenv("TERM");
  winsize size{};
  result.is_terminal
    = isatty(fd) == 1 && (term == nullptr || std::strcmp(term, "dumb") != 0);
  if (result.is_terminal && ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0
      && size.ws_row > 0) {
    result.columns = size.ws_col;
    result.rows = size.ws_row;
  }
  return result;
}

/// Commands for nodes that people try on tasks, with the command that they
/// want.
constexpr std::pair<std::string_view, std::string_view> commands_for_tasks[] = {
  {"kill", "cancel"}, {"stop", "cancel"}, {"top", "task"},     {"log", "logs"},
  {"status", "task"}, {"shell", "exec"},  {"restart", "retry"}};

/// Returns advice if a command for nodes got a task id, or else nothing. It is
/// shown only after a failure, because a node may have such a name.
std::string hint_for_task_id(const std::vector<std::string>& args) {
  auto id = std::ranges::find_if(
    args, [](auto& x) { return parse_task_id(x).has_value(); });
  // These two take no argument at all, so it may also be the name of a task.
  if (args.size() == 2 && (args[0] == "status" || args[0] == "shell")
      && is_name(args[1], args[1].size()) && !args[1].starts_with('-'))
    id = args.begin() + 1;
  for (auto [given, wanted] : commands_for_tasks)
    if (id != args.end() && args[0] == given)
      return "'" + args[0] + "' is for "
             + (given == "status" ? "the cluster" : "nodes")
             + "; for a task, use 'coppice " + std::string{wanted} + ' ' + *id
             + "'";
  return {};
}

exit_code run_invocation(const invocation& x, const std::string& hint) {
  context ctx{x.connection, std::cout, std::cerr};
  ctx.out_screen = [] { return screen_of(STDOUT_FILENO); };
  ctx.err_screen = [] { return screen_of(STDERR_FILENO); };
  if (auto screen = ctx.out_screen(); screen.is_terminal)
    fit_tables(screen.columns);
  auto code = x.run(ctx);
  if (code == exit_code::refused && !hint.empty())
    ctx.complain(hint);
  std::cout.flush();
  if (!std::cout) {
    ctx.complain("cannot write the output");
    code = exit_code::usage;
  }
  // Other threads may still run, such as one that waits for a name server.
  // Nothing is lost: all requests were answered or given up.
  std::cerr.flush();
  std::_Exit(static_cast<int>(code));
}

exit_code report_usage(const error& x, const std::vector<std::string>& args) {
  if (auto hint = hint_for_task_id(args); !hint.empty()) {
    std::cerr << "coppice: " << hint << std::endl;
    return exit_code::usage;
  }
  auto known = !args.empty() && find_command(args[0]) != nullptr;
  std::cerr << "coppice: " << (known ? args[0] + ": " : "")
            << printable(x.message)
            << (x.message.ends_with('?') ? " See" : "; see") << " 'coppice "
            << (known ? args[0] + " " : "") << "--help'" << std::endl;
  return exit_code::usage;
}

} // namespace

const std::vector<command>& all_commands() {
  static const auto table = [] {
    std::vector<command> out;
    for (auto& x : command_groups())
      out.insert(out.end(), x.commands.begin(), x.commands.end());
    return out;
  }();
  return table;
}

result<invocation> parse(const std::vector<std::string>& args) {
  if (args.empty())
    return usage_error("the command is missing");
  invocation result;
  result.what = find_command(args[0]);
  if (result.what == nullptr)
    return unknown_command(args[0]);
  auto words = COPPICE_TRY(parse_arguments({args.begin() + 1, args.end()},
                                           options_of(*result.what),
                                           result.what->takes_command));
  result.wants_all_help = words.has("help-all");
  if (result.wants_all_help || words.has("help")) {
    result.help = true;
    return result;
  }
  if (result.what->remote)
    COPPICE_TRY(read_connection(words, result.connection));
  result.run = COPPICE_TRY(result.what->prepare(words));
  return result;
}

result<client_options> default_connection() {
  client_options out;
  COPPICE_TRY(read_connection({}, out));
  return out;
}

std::vector<std::string> option_names(const command& x) {
  po::options_description own;
  if (x.declare != nullptr)
    x.declare(own);
  std::vector<std::string> names;
  for (auto& option : own.options())
    names.push_back("--" + option->long_name());
  return names;
}

std::string command_help(const command& x) {
  std::ostringstream out;
  out << "coppice " << x.name << " - " << x.brief << "\n\n"
      << "Usage: coppice " << x.name << " " << x.synopsis << "\n\n"
      << x.text << "\n"
      << options_of(x) << "\n"
      << exit_codes;
  return out.str();
}

std::string command_overview() {
  std::ostringstream out;
  size_t width = 0;
  for (auto& x : all_commands())
    width = std::max(width, display_width(x.name) + 2);
  auto add = [&](const char* name, const char* brief) {
    out << "  " << pad(name, width) << brief << "\n";
  };
  out << "coppice - a cluster runtime for long-running work\n\n"
      << "Example: coppice run --follow -- echo hello\n\n"
      << "Usage: coppice COMMAND [options]\n\nOn the machine of a node:\n";
  add("node", "start a node; without options, one for this user");
  add("restore", "create a node's data folder from a backup");
  add("check", "check a backup or a data folder for damage");
  for (auto& group : command_groups()) {
    out << "\n" << group.purpose << ":\n";
    for (auto& x : group.commands)
      add(x.name, x.brief);
  }
  out << "\nFor scripts and tools that were written for Slurm:\n";
  add("slurm", "run sbatch, squeue and Slurm's other commands");
  out
    << "\nID is a task (1.1.42), the name or Slurm id of one, a job or piece "
       "of one\n"
       "(1.1.42/price/5), or the last run of a flow or trigger (etl/nightly).";
  out << "\n"
         "'coppice COMMAND --help' explains a command. The manual (docs/) is\n"
         "installed in share/doc/coppice; the package puts that under /usr.\n"
      << exit_codes;
  return out.str();
}

int run_command(std::vector<std::string> args) {
  auto code = exit_code::success;
  auto wants_help
    = !args.empty()
      && (args[0] == "help" || args[0] == "--help" || args[0] == "-h");
  if (wants_help && args.size() > 1) {
    args = {args[1], "--help"};
    wants_help = false;
  }
  if (wants_help) {
    std::cout << command_overview();
  } else if (auto x = parse(args); !x) {
    code = report_usage(x.error(), args);
  } else if (x.value().help) {
    auto& what = *x.value().what;
    std::cout << (what.short_help && !x.value().wants_all_help
                    ? what.short_help
                    : command_help(what));
  } else {
    code = run_invocation(x.value(), hint_for_task_id(args));
  }
  return static_cast<int>(code);
}

} // namespace coppice
