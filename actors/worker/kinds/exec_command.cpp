// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/exec_command.hpp"

#include "actors/worker/environments/entering.hpp"
#include "actors/worker/kinds/checkpoint_file.hpp"
#include "actors/worker/kinds/small_file.hpp"
#include "actors/worker/stable_path.hpp"
#include "actors/worker/start_command.hpp"
#include "actors/worker/stray_processes.hpp"
#include "actors/worker/temporary_folder.hpp"
#include "files/attempt_files.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/gpu_devices.hpp"
#include "runtime/spec/script.hpp"
#include "runtime/spec/stop_signal.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/utf8.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace coppice {

namespace {

/// Name of the file with the task's script. It is hidden, because the command
/// may work in the same folder.
constexpr auto script_file = ".script";

/// Name of the file with the hosts of a gang.
constexpr auto hosts_file = ".coppice-hosts";

/// Time that other processes have after the main one has ended by itself.
constexpr uint64_t linger_ms = 2'000;

/// Additional time for leftover processes that may be writing the command's
/// outputs.
constexpr uint64_t writing_ms = 30'000;

/// Returns whether a command wants its background jobs to finish.
result<bool> awaits_background(const proto::ExecPayload& x) {
  auto found = x.env().find("COPPICE_BACKGROUND");
  if (found == x.env().end() || found->second == "stop")
    return false;
  if (found->second == "wait")
    return true;
  return error{ec::invalid_argument, "COPPICE_BACKGROUND is "
                                       + in_quotes(found->second)
                                       + "; write wait or stop"};
}

/// Makes *user* the owner of an attempt's folder, and lets that user traverse
/// its parent folders.
result<> chown_attempt_folder(const std::filesystem::path& dir,
                              const proto::CommandUser& user) {
  auto give = [&](const std::filesystem::path& x) {
    return ::lchown(x.c_str(), user.uid(), user.gid()) == 0 || errno == ENOENT;
  };
  auto is_done = ::chmod(dir.c_str(), 0700) == 0 && give(dir / script_file)
                 && give(dir / hosts_file) && give(dir / "checkpoint")
                 && give(dir / work_entry)
                 && give(dir / "."); // It may be at its stable path.
  // Make the three parents traversable, whatever the umask is: "attempts", the
  // shard's folder, and `node_config::work_folder`.
  auto way = dir;
  for (auto i = 0; i < 3 && is_done; ++i)
    is_done = ::chmod((way = way.parent_path()).c_str(), 0711) == 0;
  if (!is_done)
    return error{ec::system_failure,
                 "cannot give " + dir.string()
                   + " to worker.user: " + std::strerror(errno)};
  return ok();
}

/// An image has its own /tmp.
bool wants_temporary_folder(const proto::ExecPayload& x) {
  return (!x.has_runs_in() || x.runs_in().has_setup())
         && !x.env().contains("TMPDIR") && !x.private_env().contains("TMPDIR");
}

/// Adds the variables by which a rank finds the others, and which its spec may
/// override.
void add_gang_addresses(const proto::GangAddresses& x, const rank_address& own,
                        proto::StartCommand& out) {
  if (x.hosts().empty())
    return;
  add_variable(out, "MASTER_ADDR", x.hosts(0));
  add_variable(out, "MASTER_PORT", std::to_string(x.port()));
  // Gloo would use the address of the host name, which is often loopback.
  // NOLINTNEXTLINE(concurrency-mt-unsafe): a node sets no variables.
  if (!own.interface.empty() && !std::getenv("GLOO_SOCKET_IFNAME"))
    add_variable(out, "GLOO_SOCKET_IFNAME", own.interface);
}

void add_rank_variables(const run_start& start, proto::StartCommand& out) {
  auto& gang = start.rank->gang();
  add_variable(
    out, "COPPICE_TASK_ID",
    to_string(task_id{gang.product(), gang.binding(), gang.sequence()}));
  add_variable(out, "COPPICE_RANK", std::to_string(start.rank->number()));
  add_variable(out, "COPPICE_NODES", std::to_string(start.rank->nodes()));
  add_variable(out, "COPPICE_HOSTFILE", (start.folder / hosts_file).string());
}

result<> write_hosts_file(const run_start& x) {
  std::string lines;
  for (auto& host : x.rank->addresses().hosts())
    lines += host + '\n';
  return write_small_file(x.folder / hosts_file, lines);
}

proto::StartCommand command_for(const run_start& start,
                                const command_settings& settings,
                                bool has_temporary_folder) {
  auto& exec = start.spec->exec();
  proto::StartCommand x;
  x.set_steps_back(true);
  x.set_wants_group(true);
  if (!exec.script().empty()) {
    for (auto& word : interpreter_of(exec.script()))
      x.add_argv(word);
    x.add_argv((start.folder / script_file).string());
  }
  for (auto& argument : exec.argv())
    x.add_argv(argument);
  add_resources(exec.resources(), x);
  if (!settings.reporter.empty()
      && (!exec.has_runs_in() || exec.runs_in().has_setup())) {
    add_variable(x, "PATH",
                 settings.reporter.string() + ':' + own_search_path());
    add_variable(x, "COPPICE_PROGRAM", settings.program);
  }
  if (has_temporary_folder) {
    auto path = temporary_folder_of(start.folder).string();
    add_variable(x, "TMPDIR", path);
    add_variable(x, "COPPICE_TMPDIR", path);
  }
  if (start.rank)
    add_gang_addresses(start.rank->addresses(), settings.address, x);
  for (auto& [key, value] : exec.env())
    add_variable(x, key, value);
  for (auto& [key, value] : exec.private_env())
    add_variable(x, key, value);
  // These come after the variables of the spec, because a later entry wins.
  add_variable(x, "COPPICE_TASK_ID", to_string(start.key.task));
  if (start.rank)
    add_rank_variables(start, x);
  add_variable(x, "COPPICE_ATTEMPT", std::to_string(start.key.attempt));
  add_variable(x, "COPPICE_CHECKPOINT",
               (start.checkpoint || !start.checkpoints.empty())
                   && !resumes(exec)
                 ? (start.folder / "checkpoint").string()
                 : "");
  if (resumes(exec))
    add_variable(x, resumes_variable, "1");
  add_variable(x, attempt_folder_variable, start.folder.string());
  add_variable(x, "COPPICE_ADDRESS", settings.client_address);
  if (!settings.all_addresses.empty())
    add_variable(x, "COPPICE_TASK_MANAGERS", settings.all_addresses);
  if (start.devices)
    set_visible_gpus(*start.devices, settings.has_amd_gpus, x);
  x.set_working_folder(resumes(exec) ? real_path_of(start.folder) / work_entry
                                     : working_folder_of(start));
  x.set_standard_input(exec.stdin());
  x.set_log_file(start.log_file.string());
  auto& limits = *x.mutable_limits();
  limits.set_address_space_bytes(exec.limits().memory_bytes());

  limits.set_open_files(exec.limits().open_files());
  limits.set_cpu_seconds(exec.limits().cpu_seconds());
  x.set_stop_signal(stop_signal_number(exec.stop_signal()));
  x.mutable_leftovers()->set_linger_ms(linger_ms);
  x.mutable_leftovers()->set_writing_ms(writing_ms);
  *x.mutable_leftovers()->mutable_outputs() = exec.files().outputs();
  x.mutable_leftovers()->set_grace_ms(
    static_cast<uint64_t>(settings.term_grace.count()));
  return x;
}

/// Lets the clients that a command starts act as the owner of its task.
void add_token(const std::string& token, const command_settings& settings,
               proto::StartCommand& out) {
  if (token.empty())
    return;
  add_variable(out, "COPPICE_TASK_TOKEN", token);
  add_variable(out, "COPPICE_TASK_ADDRESS", settings.client_address);
  if (auto to = settings.gateways ? settings.gateways->with(std::identity{})
                                  : gateway_contact{};
      !to.urls.empty()) {
    add_variable(out, "COPPICE_TASK_URL", to.urls);
    add_variable(out, "COPPICE_TASK_CA", to.ca_file);
  }
}

/// Gives a command the user, the secrets and the environment of an attempt.
result<>
apply_attempt_context(const run_start& x, const command_settings& settings,
                      const command_identity& who, proto::StartCommand& out) {
  add_token(who.token, settings, out);
  auto done = add_rights(who.rights, x.spec->exec().secrets(), out);
  if (auto& exec = x.spec->exec(); exec.runs_in().has_setup())
    enter_setup(x.environment, out);
  else if (done && exec.has_runs_in())
    done = enter_image(x.environment,
                       {x.folder,
                        {x.folder},
                        gpu_flag_for(exec.resources(), settings.has_amd_gpus),
                        settings.reporter,
                        settings.program},
                       out);
  return done;
}

} // namespace

std::filesystem::path working_folder_of(const run_start& x) {
  auto& own = x.spec->exec().folder();
  if (has_files(x.spec->exec()))
    return x.folder / work_entry;
  return own.empty() ? x.folder : std::filesystem::path{own};
}

result<proto::StartCommand> prepare_command(const run_start& x,
                                            const command_settings& settings,
                                            const command_identity& who) {
  auto awaits = awaits_background(x.spec->exec());
  if (!awaits)
    return awaits.error();
  auto done
    = make_folders(has_files(x.spec->exec()) ? working_folder_of(x) : x.folder);
  if (auto& script = x.spec->exec().script(); done && !script.empty())
    done = write_small_file(x.folder / script_file, with_line_feeds(script));
  if (done && x.rank)
    done = write_hosts_file(x);
  if (done && x.checkpoint)
    done = write_small_file(x.folder / "checkpoint", *x.checkpoint);
  auto& user = who.rights.user;
  if (done && user)
    done = chown_attempt_folder(x.folder, user->ids);
  auto out = command_for(
    x, settings,
    done && wants_temporary_folder(x.spec->exec())
      && make_temporary_folder(x.folder, user ? &user->ids : nullptr));
  if (done)
    done = apply_attempt_context(x, settings, who, out);
  if (!done)
    return done.error();
  out.mutable_leftovers()->set_are_awaited(awaits.value());
  return out;
}

result<proto::StartCommand>
prepare_side_command(const run_start& x, const command_settings& settings,
                     const command_identity& who,
                     const proto::ExecOrder& order) {
  struct stat info {};
  auto& user = who.rights.user;
  auto out
    = command_for(x, settings,
                  ::lstat(temporary_folder_of(x.folder).c_str(), &info) == 0
                    && info.st_uid == (user ? user->ids.uid() : ::geteuid()));
  *out.mutable_argv() = order.argv();
  // An image may have no bash.
  if (out.argv().empty())
    for (auto* word :
         {"/bin/sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"})
      out.add_argv(word);
  if (order.has_window())
    add_variable(out, "TERM", order.terminal());
  out.clear_wants_group();
  out.clear_limits();
  out.clear_standard_input();
  out.clear_log_file();
  out.clear_leftovers();
  out.set_stop_signal(SIGHUP);
  if (auto done = apply_attempt_context(x, settings, who, out); !done)
    return done.error();
  return out;
}

} // namespace coppice
