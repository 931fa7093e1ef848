// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/exec_command.hpp"

#include "files/attempt_files.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/gpu_devices.hpp"
#include "runtime/spec/gang_spec.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/script.hpp"
#include "runtime/spec/stop_signal.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"
#include "runtime/worker/command_end.hpp"
#include "worker/commands/start_command.hpp"
#include "worker/commands/stray_processes.hpp"
#include "worker/commands/stream_index.hpp"
#include "worker/environments/entering.hpp"
#include "worker/folders/checkpoint_file.hpp"
#include "worker/folders/small_file.hpp"
#include "worker/folders/stable_path.hpp"
#include "worker/folders/temporary_folder.hpp"

#include <fcntl.h>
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

/// Name of the file with the hosts of a gang.
constexpr auto hosts_file = ".coppice-hosts";

/// Time that other processes have after the main one has ended by itself.
constexpr uint64_t linger_ms = 2'000;

/// Additional time for leftover processes that may be writing the command's
/// outputs.
constexpr uint64_t writing_ms = 30'000;

/// Returns whether a command wants its background jobs to finish.
result<bool> awaits_background(const proto::ExecPayload& x) {
  auto found = x.env().find(background_variable);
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

bool has_work_entry(const run_start& x) {
  auto& exec = x.spec->exec();
  // Up to 0.13, a command without files began in the folder of the attempt.
  auto is_flat = x.is_adopted && x.note && !x.note->record().has_began_with()
                 && !has_files(exec);
  return exec.folder().empty() && !is_flat;
}

/// Writes a checkpoint that has travelled as bytes, also where the command had
/// it in its working folder.
result<> write_small_checkpoint(const run_start& x, const system_user* user) {
  auto done = write_small_file(x.folder / checkpoint_entry, *x.checkpoint);
  if (!done || x.checkpoints.empty() || !has_work_entry(x))
    return done;
  auto& named = x.checkpoints[0].info().named();
  if (!is_inner_path(named.path())
      || named.path().find('/') != std::string::npos)
    return done;
  auto path = working_folder_of(x) / named.path();
  done = write_small_file(path, *x.checkpoint);
  const unique_fd file{::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC)};
  if (done
      && (!restore_attributes(file.get(), named)
          || (user
              && ::fchown(file.get(), user->ids.uid(), user->ids.gid()) != 0)))
    return file_refusal(path, "cannot be restored", errno);
  return done;
}

/// Replaces a shadowed host with the address from which it reaches a peer.
auto hosts_of_gang(const proto::RankInfo& rank, const rank_address& own) {
  auto out = rank.addresses().hosts();
  auto peer = std::ranges::find_if(out, [&](auto& x) { return x != own.host; });
  if (own.is_shadowed && peer != out.end())
    for (auto& there : addresses_of(*peer))
      if (auto here = source_for(there); here && here->is_shareable())
        std::ranges::replace(out, own.host, here->host());
  return out;
}

/// Adds the variables by which a rank finds the others, and which its spec may
/// override.
void add_network_variables(const run_start& x, const rank_address& own,
                           proto::StartCommand& out) {
  auto hosts = hosts_of_gang(*x.rank, own);
  auto rank = static_cast<int>(x.rank->number());
  if (rank < 0 || rank >= hosts.size())
    return;
  std::string defaults;
  auto add = [&, &exec = x.spec->exec()](std::string name, std::string value) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): a node sets no variables.
    if (auto* y = std::getenv(name.c_str()); y && !name.starts_with("MASTER_"))
      value = y;
    if (!exec.env().contains(name) && !exec.private_env().contains(name))
      defaults += name + '=' + value + ' ';
    if (!value.empty())
      add_variable(out, std::move(name), std::move(value));
  };
  add("MASTER_ADDR", hosts[0]);
  add("MASTER_PORT", std::to_string(x.rank->addresses().port()));
  // Gloo would use the address of the host name, which is often loopback, and
  // NCCL the first interface. Without "=", NCCL takes a name for a prefix.
  auto device
    = own.is_shadowed ? interface_of(addresses_of(hosts[rank])) : own.interface;
  auto* home = std::getenv("HOME"); // NOLINT(concurrency-mt-unsafe)
  auto nccl_decides
    = device.empty() || has_infiniband()
      || file_contains("/etc/nccl.conf", "IFNAME")
      || (home && file_contains(std::string{home} + "/.nccl.conf", "IFNAME"));
  add("GLOO_SOCKET_IFNAME", device);
  add("NCCL_SOCKET_IFNAME", nccl_decides ? "" : '=' + device);
  // torchrun's c10d rendezvous would announce the host name. It starts its
  // server only if that name resolves to the endpoint.
  add("PET_LOCAL_ADDR", hosts[rank]);
  add("PET_RDZV_CONF", rank == 0 && own.has_stray_name ? "is_host=1" : "");
  add_variable(out, node_defaults_variable, defaults);
  add_variable(out, host_names_variable,
               join(x.rank->addresses().host_names(), ","));
}

void add_rank_variables(const run_start& start, proto::StartCommand& out) {
  add_variable(out, "COPPICE_TASK_ID", to_string(whole_task_of(start)));
  add_variable(out, "COPPICE_RANK", std::to_string(start.rank->number()));
  add_variable(out, "COPPICE_NODES", std::to_string(start.rank->nodes()));
  add_variable(out, "COPPICE_HOSTFILE", (start.folder / hosts_file).string());
}

result<> write_hosts_file(const run_start& x, const rank_address& own) {
  std::string lines;
  for (auto& host : hosts_of_gang(*x.rank, own))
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
  if (runs_mpi(exec))
    for (auto& word : std::initializer_list<std::string>{
           settings.program, "slurm", "mpi",
           std::to_string(std::max(exec.resources().cpus(), 1u)),
           std::to_string(stop_signal_number(exec.stop_signal()))})
      x.add_argv(word);
  if (!exec.script().empty()) {
    for (auto& word : interpreter_of(exec.script()))
      x.add_argv(word);
    x.add_argv((start.folder / script_file).string());
  }
  for (auto& argument : exec.argv())
    x.add_argv(argument);
  add_resources(exec.resources(), x);
  if (runs_mpi(exec))
    add_variable(x, "OMP_NUM_THREADS", "1");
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
    add_network_variables(start, settings.address, x);
  for (auto& [key, value] : exec.env())
    add_variable(x, key, value);
  for (auto& [key, value] : exec.private_env())
    add_variable(x, key, value);
  // These come after the variables of the spec, because a later entry wins.
  if (gets_variable(*start.spec, "COPPICE_TASK_ID"))
    add_variable(x, "COPPICE_TASK_ID", to_string(start.key.task));
  if (start.rank)
    add_rank_variables(start, x);
  add_variable(x, "COPPICE_ATTEMPT", std::to_string(start.key.attempt));
  add_variable(x, "COPPICE_CHECKPOINT",
               (start.checkpoint || !start.checkpoints.empty())
                   && !resumes(exec)
                 ? (start.folder / "checkpoint").string()
                 : "");
  add_variable(x, attempt_folder_variable, start.folder.string());
  add_variable(x, "COPPICE_ADDRESS", settings.client_address);
  if (!settings.all_addresses.empty())
    add_variable(x, "COPPICE_TASK_MANAGERS", settings.all_addresses);
  if (start.devices)
    set_visible_gpus(*start.devices, settings.has_amd_gpus, x);
  if (has_work_entry(start))
    x.set_working_folder(real_path_of(start.folder) + '/' + work_entry);
  else
    x.set_working_folder(working_folder_of(start));
  x.set_standard_input(exec.stdin());
  x.set_log_file(start.log_file.string());
  if (exec.separate_streams())
    x.set_index_file(stream_index_of(start.log_file).string());
  auto& limits = *x.mutable_limits();
  limits.set_address_space_bytes(exec.limits().memory_bytes());

  limits.set_open_files(exec.limits().open_files());
  limits.set_cpu_seconds(exec.limits().cpu_seconds());
  x.set_stop_signal(stop_signal_number(exec.stop_signal()));
  x.mutable_leftovers()->set_linger_ms(linger_ms);
  x.mutable_leftovers()->set_writing_ms(writing_ms);
  *x.mutable_leftovers()->mutable_outputs() = exec.files().outputs();
  *x.mutable_leftovers()->mutable_excludes() = exec.files().excludes();
  x.mutable_leftovers()->set_grace_ms(
    static_cast<uint64_t>(settings.term_grace.count()));
  return x;
}

bool has_terminal(const run_start& x) {
  return x.spec->exec().terminal() && (!x.rank || x.rank->number() == 0);
}

/// Puts a program before the command, and so outside of its container.
void run_through(std::vector<std::string> words, proto::StartCommand& x) {
  words.insert(words.end(), x.argv().begin(), x.argv().end());
  x.mutable_argv()->Assign(words.begin(), words.end());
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
  if (who.saves_folder)
    add_variable(out, saved_folder_variable, out.working_folder());
  auto done = add_rights(who.rights, x.spec->exec().secrets(), out);
  if (x.devices && !x.devices->empty())
    grant_gpu_access(out);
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

task_id whole_task_of(const run_start& x) {
  if (!x.rank)
    return x.key.task;
  auto& gang = x.rank->gang();
  return {gang.product(), gang.binding(), gang.sequence()};
}

std::filesystem::path working_folder_of(const run_start& x) {
  auto& own = x.spec->exec().folder();
  if (has_work_entry(x))
    return x.folder / work_entry;
  return own.empty() ? x.folder : std::filesystem::path{own};
}

result<proto::StartCommand> prepare_command(const run_start& x,
                                            const command_settings& settings,
                                            const command_identity& who) {
  auto awaits = COPPICE_TRY(awaits_background(x.spec->exec()));
  result<> done = ok();
  if (!has_work_entry(x))
    done = make_folders(x.folder);
  else if (::mkdir((x.folder.native() + '/' + work_entry).c_str(), 0777) != 0)
    done = make_folders(working_folder_of(x));
  if (auto& script = x.spec->exec().script(); done && !script.empty())
    done = write_small_file(x.folder / script_file, with_line_feeds(script));
  if (done && x.rank)
    done = write_hosts_file(x, settings.address);
  auto& user = who.rights.user;
  if (done && x.checkpoint)
    done = write_small_checkpoint(x, user ? &*user : nullptr);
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
  out.mutable_leftovers()->set_are_awaited(awaits);
  if (has_terminal(x)) {
    run_through({settings.program, "terminal", "serve", x.folder,
                 std::to_string(terminal_timeout.count())},
                out);
    out.set_stops_main(true);
    out.clear_stop_signal();
  }
  return out;
}

result<proto::StartCommand>
prepare_side_command(const run_start& x, const command_settings& settings,
                     const command_identity& who,
                     const proto::ExecOrder& order) {
  struct stat info{};
  auto& user = who.rights.user;
  auto out
    = command_for(x, settings,
                  ::lstat(temporary_folder_of(x.folder).c_str(), &info) == 0
                    && info.st_uid == (user ? user->ids.uid() : ::geteuid()));
  *out.mutable_argv() = order.argv();
  if (out.argv().empty())
    out.mutable_argv()->Assign(default_shell.begin(), default_shell.end());
  if (order.has_window())
    add_variable(out, "TERM", order.terminal());
  out.clear_wants_group();
  out.clear_limits();
  out.clear_standard_input();
  out.clear_log_file();
  out.clear_index_file();
  out.clear_leftovers();
  out.set_stop_signal(SIGHUP);
  COPPICE_TRY(apply_attempt_context(x, settings, who, out));
  if (has_terminal(x) && order.has_window() && order.argv().empty()) {
    out.clear_argv();
    run_through({settings.program, "terminal", "join", x.folder}, out);
  }
  return out;
}

} // namespace coppice
