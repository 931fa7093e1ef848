// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/command_end.hpp"

#include "apps/launcher/process_tree.hpp"
#include "runtime/os/launch_id.hpp"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

using command_record = proto::CommandRecord;

/// How long to wait for a progress pipe to be closed once no process is known
/// to belong to the command. A process in the middle of an exec shows no
/// environment, so it may not have been recognized.
constexpr auto drain_time = std::chrono::milliseconds{200};

/// Interval between checks for leftover processes that another process reaps,
/// so that the launcher gets no SIGCHLD for them.
constexpr auto leftover_interval = std::chrono::seconds{1};

/// Interval between checks for the answer of an `output_probe`.
constexpr uint64_t probe_interval_ms = 10;

/// How long to delay a command's exit report while its log is written to a slow
/// disk.
constexpr auto flush_time = std::chrono::seconds{5};

constexpr int max_named_leftovers = 10;

/// Returns whether the memory that the node measured exceeds the command's
/// limit. In a control group the kernel enforces the limit instead, and counts
/// shared memory differently.
bool is_over_limit(const command_record& x) {
  return x.started().guard() == proto::NOTES && x.ram_bytes() > 0
         && x.started().peak_bytes() > x.ram_bytes();
}

int64_t deadline_after(launch_time now, uint64_t ms) {
  constexpr auto max_delay_ms = uint64_t{24} * 3600 * 1000;
  return (now + std::chrono::milliseconds{std::min(ms, max_delay_ms)}).count();
}

uint64_t to_microseconds(const timeval& x) {
  return static_cast<uint64_t>(x.tv_sec) * 1'000'000
         + static_cast<uint64_t>(x.tv_usec);
}

/// Removes from *orphans* the processes that have exited or may not be
/// signalled, such as those of another user after `sudo`.
/// @returns Whether any process of the command is left to wait for.
bool has_leftovers(command_record& x, std::vector<pid_t>& orphans) {
  x.mutable_exited()->clear_outlived_by();
  std::erase_if(orphans, [&](pid_t pid) {
    if (kill(pid, 0) == 0)
      return false;
    if (errno == EPERM)
      x.mutable_exited()->set_outlived_by(pid);
    return true;
  });
  x.set_is_group_gone(x.is_group_gone() || kill(-x.pid(), 0) != 0);
  return !x.is_group_gone() || !orphans.empty();
}

void list_leftover_processes(const std::vector<pid_t>& xs,
                             proto::CommandExited& out) {
  for (auto pid : xs) {
    if (out.left_behind_size() == max_named_leftovers)
      return;
    out.add_left_behind(std::to_string(pid) + " (" + process_name(pid) + ")");
    list_leftover_processes(children_of(pid), out);
  }
}

/// Delays stopping the leftover processes while they may be writing outputs.
void defer_stop_for_writers(launcher_command& command,
                            const std::vector<pid_t>& orphans,
                            launch_time now) {
  using enum output_probe::finding;
  auto& x = command.record;
  if (x.phase() != command_record::LINGERS || now.count() < x.deadline_ns()
      || x.writing_until_ns() == 0)
    return;
  // Only a writer can have kept the processes running for so long.
  if (now.count() >= x.writing_until_ns())
    return x.mutable_exited()->set_has_stopped_writers(true);
  if (auto found = command.probe.check(x, orphans); found != quiet)
    x.set_deadline_ns(
      std::min(x.writing_until_ns(),
               deadline_after(now, found == busy ? x.leftovers().linger_ms()
                                                 : probe_interval_ms)));
}

/// Advances the command to the next stop phase if its deadline has passed.
void pass_deadlines(command_record& x, const std::vector<pid_t>& orphans,
                    launch_time now) {
  auto before = x.phase();
  auto is_due = [&](auto phase) {
    return x.phase() == phase && now.count() >= x.deadline_ns();
  };
  if (is_due(command_record::LINGERS))
    request_stop(x, x.leftovers().grace_ms(), now);
  if (is_due(command_record::TERMINATED)
      || (x.ends_at_ns() > 0 && now.count() >= x.ends_at_ns()))
    x.set_phase(command_record::KILLED);
  if (x.phase() != before && x.has_exited() && x.exited().left_behind().empty())
    list_leftover_processes(orphans, *x.mutable_exited());
}

/// @param whom A pid, or a negated process group id, as for `kill`.
void send_stop_signal(const command_record& x, pid_t whom) {
  auto is_asked = x.stop() != proto::REASON_UNSPECIFIED && x.stop_signal() != 0;
  kill(whom, is_asked ? x.stop_signal() : SIGTERM);
  // A stopped process would sleep through the grace period.
  kill(whom, SIGCONT);
}

void terminate_group_once(command_record& x, pid_t group) {
  if (group <= 0 || std::ranges::count(x.terminated(), group) > 0)
    return;
  x.add_terminated(group);
  send_stop_signal(x, -group);
}

bool is_mpirun(std::string_view name) {
  return name.starts_with("mpirun") || name.starts_with("mpiexec")
         || name == "orterun" || name == "prterun";
}

/// Returns whether the program starts MPI processes for an mpirun on any node.
bool is_mpi_daemon(std::string_view name) {
  return name == "orted" || name == "prted" || name.starts_with("hydra_");
}

bool is_mpi_process(pid_t pid) {
  return getpgid(pid) == pid
         && !(variable_of(pid, "OMPI_COMM_WORLD_RANK")
              + variable_of(pid, "PMI_RANK"))
               .empty();
}

/// An MPI launcher that gets the signal kills its processes on all nodes within
/// a second, while they may still be saving. So they get the signal in its
/// place, and it ends with them. An mpirun that has no process here, as while
/// it starts, gets the signal itself.
void terminate_around_mpi(command_record& x, std::vector<pid_t> roots) {
  if (std::ranges::contains(x.terminated(), x.pid()))
    return;
  roots.push_back(x.pid());
  auto all = with_descendants(std::move(roots));
  std::vector<pid_t> launchers;
  auto has_mpirun = false;
  for (auto pid : all) {
    // Read once: a launcher's child has its name only until it execs or exits.
    auto name = process_name(pid);
    has_mpirun |= is_mpirun(name);
    if (is_mpirun(name) || is_mpi_daemon(name))
      launchers.push_back(pid);
  }
  auto spared = with_descendants(launchers);
  if (launchers.empty()
      || (has_mpirun && std::ranges::none_of(spared, is_mpi_process)))
    return;
  // A script around mpirun comes first, or it might go on when mpirun ends.
  for (auto pid : all)
    if (getpgid(pid) == x.pid() && !std::ranges::contains(spared, pid))
      send_stop_signal(x, pid);
  for (auto pid : spared)
    if (is_mpi_process(pid))
      terminate_group_once(x, pid);
  x.add_terminated(x.pid());
  for (auto pid : launchers)
    x.add_terminated(getpgid(pid));
}

void terminate_all(command_record& x, const std::vector<pid_t>& orphans) {
  if (x.stops_main() && !x.has_exited()) {
    if (!x.is_main_told())
      send_stop_signal(x, x.pid());
    return x.set_is_main_told(true);
  }
  if (!x.has_exited())
    terminate_around_mpi(x, orphans);
  if (!x.is_group_gone())
    terminate_group_once(x, x.pid());
  for (auto pid : orphans)
    terminate_group_once(x, getpgid(pid));
}

/// @returns False if the main process may not be killed.
bool kill_all(const command_record& x, const std::vector<pid_t>& orphans) {
  if (!x.is_group_gone())
    kill(-x.pid(), SIGKILL);
  for (auto pid : orphans)
    kill_tree(pid);
  // Also kill by pid: before its setsid, the child is in the launcher's group.
  return x.has_exited() || kill(x.pid(), SIGKILL) == 0 || errno != EPERM;
}

launch_time next_check_time(const command_record& x, launch_time now) {
  auto out = x.has_exited() ? now + leftover_interval : launch_time::max();
  if (x.phase() == command_record::KILLED)
    return out;
  if (x.phase() != command_record::RUNS)
    out = std::min(out, launch_time{x.deadline_ns()});
  return x.ends_at_ns() > 0 ? std::min(out, launch_time{x.ends_at_ns()}) : out;
}

/// Finishes a command that has no known process left, once its progress pipe
/// and log are drained. Returns when to check again.
launch_time drain_and_finish(launcher_command& command, const log_pump& logs,
                             launch_time now) {
  auto& x = command.record;
  if (x.drain_until_ns() == 0)
    x.set_drain_until_ns((now + drain_time).count());
  if (command.drain_progress(logs) && now.count() < x.drain_until_ns())
    return launch_time{x.drain_until_ns()};
  if (!logs.is_drained(x.id())
      && now < launch_time{x.drain_until_ns()} + flush_time)
    return now + std::chrono::milliseconds{1};
  command.end_progress();
  x.mutable_exited()->set_is_unstopped(x.stop() == proto::REASON_UNSPECIFIED);
  x.mutable_exited()->set_is_unwarned(x.started().warned_after_ms() == 0);
  x.mutable_exited()->set_was_killed(x.phase() == command_record::KILLED);
  x.set_phase(command_record::OVER);
  return launch_time::max();
}

} // namespace

void request_stop(command_record& x, uint64_t grace_ms, launch_time now) {
  if (x.phase() > command_record::TERMINATED)
    return;
  auto at = deadline_after(now, grace_ms);
  x.set_deadline_ns(x.phase() == command_record::TERMINATED
                      ? std::min(at, x.deadline_ns())
                      : at);
  x.set_phase(command_record::TERMINATED);
}

void record_memory(command_record& x, uint64_t bytes, launch_time now) {
  if (!x.has_started() || bytes <= x.started().peak_bytes())
    return;
  x.mutable_started()->set_peak_bytes(bytes);
  if (is_over_limit(x))
    request_stop(x, 0, now);
}

void report_memory(command_record& x) {
  x.mutable_exited()->set_peak_bytes(x.started().peak_bytes());
  x.mutable_exited()->set_exceeded_ram(is_over_limit(x));
}

void record_exit(command_record& x, int wait_status, const rusage& usage,
                 launch_time now) {
  auto& out = *x.mutable_exited();
  out.set_id(x.id());
  if (WIFSIGNALED(wait_status)) {
    out.set_signal(WTERMSIG(wait_status));
    out.set_core_dumped(WCOREDUMP(wait_status));
  } else {
    out.set_code(WEXITSTATUS(wait_status));
  }
  out.set_user_time_us(to_microseconds(usage.ru_utime));
  out.set_system_time_us(to_microseconds(usage.ru_stime));
  out.set_max_resident_bytes(static_cast<uint64_t>(usage.ru_maxrss) * 1024);
  if (x.phase() != command_record::RUNS)
    return;
  x.set_phase(command_record::LINGERS);
  x.set_exited_ns(now.count());
  x.set_deadline_ns(x.leftovers().are_awaited()
                      ? launch_time::max().count()
                      : deadline_after(now, x.leftovers().linger_ms()));
  if (wait_status == 0 && !x.leftovers().outputs().empty())
    x.set_writing_until_ns(deadline_after(now, x.leftovers().linger_ms()
                                                 + x.leftovers().writing_ms()));
}

launch_time advance_end(launcher_command& command, std::vector<pid_t> orphans,
                        const log_pump& logs, launch_time now) {
  auto& x = command.record;
  if (x.has_exited() && !has_leftovers(x, orphans))
    return drain_and_finish(command, logs, now);
  defer_stop_for_writers(command, orphans, now);
  pass_deadlines(x, orphans, now);
  // Before its exec, the child may not have its own process group yet.
  if (x.phase() == command_record::TERMINATED && !command.exec_status)
    terminate_all(x, orphans);
  if (x.phase() != command_record::KILLED || kill_all(x, orphans))
    return next_check_time(x, now);
  // The launcher may not kill the main process, so stop waiting for it.
  record_exit(x, SIGKILL, {}, now);
  return now;
}

} // namespace coppice
