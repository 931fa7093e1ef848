// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/launcher.hpp"

#include "apps/launcher/launcher_channel.hpp"
#include "apps/launcher/launcher_command.hpp"
#include "apps/launcher/process_tree.hpp"
#include "runtime/os/boot_time.hpp"
#include "runtime/utf8.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace coppice {

namespace {

using namespace std::chrono_literals;

using clock = std::chrono::steady_clock;

/// How long to wait for a progress pipe to be closed once no process is known
/// to belong to the command.
constexpr auto drain_time = 200ms;

constexpr int progress_read_bytes = 8 << 10;

constexpr auto never = std::chrono::nanoseconds::max();

uint64_t microseconds(const timeval& x) {
  return static_cast<uint64_t>(x.tv_sec) * 1'000'000
         + static_cast<uint64_t>(x.tv_usec);
}

proto::LaunchEvent not_started(uint64_t id, const std::string& reason) {
  proto::LaunchEvent x;
  x.mutable_not_started()->set_id(id);
  // Paths are arbitrary bytes, but a protobuf string must be UTF-8.
  x.mutable_not_started()->set_reason(to_valid_utf8(reason));
  return x;
}

proto::LaunchEvent exited(const launcher_command& command, bool stopped) {
  proto::LaunchEvent result;
  auto& x = *result.mutable_exited();
  auto& end = *command.end;
  x.set_id(command.id);
  if (WIFSIGNALED(end.wait_status)) {
    x.set_signal(WTERMSIG(end.wait_status));
    x.set_core_dumped(WCOREDUMP(end.wait_status));
  } else {
    x.set_code(WEXITSTATUS(end.wait_status));
  }
  x.set_user_time_us(microseconds(end.usage.ru_utime));
  x.set_system_time_us(microseconds(end.usage.ru_stime));
  x.set_max_resident_bytes(static_cast<uint64_t>(end.usage.ru_maxrss) * 1024);
  x.set_stopped(stopped);
  x.set_outlived_by(command.outlived_by);
  return result;
}

/// The launcher: a single poll loop, without threads or blocking calls.
class launcher {
public:
  launcher(int socket, int signals, pid_t keeper, rlimit open_files)
    : node_(socket),
      signals_(signals),
      keeper_(keeper),
      open_files_(open_files) {}

  /// Serves the node until it is gone.
  void run() {
    while (node_.connected())
      turn();
  }

private:
  // -- the loop ---------------------------------------------------------------

  void turn() {
    auto fds = poll_set();
    auto n = poll(fds.data(), fds.size(), poll_timeout());
    if (n < 0 && errno != EINTR)
      return node_.disconnect("poll failed");
    if (fds[0].revents & (POLLIN | POLLHUP | POLLERR))
      read_requests();
    read_pipes();
    take_signals();
    if (std::exchange(has_dead_, false))
      reap();
    act_on_time();
    finish_commands();
    node_.flush();
  }

  std::vector<pollfd> poll_set() const {
    std::vector<pollfd> result;
    auto add = [&](int fd, int events) {
      result.push_back({fd, static_cast<short>(events), 0});
    };
    add(node_.socket(), node_.poll_events());
    add(signals_, POLLIN);
    for (auto& [id, x] : commands_) {
      if (x.exec_status)
        add(x.exec_status.get(), POLLIN);
      if (x.progress && !node_.is_congested())
        add(x.progress.get(), POLLIN);
    }
    return result;
  }

  int poll_timeout() const {
    if (has_dead_)
      return 0;
    auto first = clock::time_point::max();
    for (auto& [id, x] : commands_) {
      first = std::min(first, x.kill_at.value_or(first));
      first = std::min(first, x.drain_until.value_or(first));
    }
    auto end = first_end();
    if (first == clock::time_point::max() && end == never)
      return -1;
    auto wait = std::min<std::chrono::nanoseconds>(first - clock::now(),
                                                   end - read_boot_time());
    auto ms = std::chrono::ceil<std::chrono::milliseconds>(wait).count();
    return static_cast<int>(std::clamp<int64_t>(ms, 0, 60'000));
  }

  /// Returns the earliest time at which a command ends unless it is renewed.
  std::chrono::nanoseconds first_end() const {
    auto first = never;
    for (auto& [id, x] : commands_)
      if (x.ends_at.count() > 0 && !x.end)
        first = std::min(first, x.ends_at);
    return first;
  }

  // -- requests ---------------------------------------------------------------

  void read_requests() {
    for (auto& x : node_.receive())
      if (node_.connected())
        handle(x);
  }

  void handle(const proto::LaunchRequest& x) {
    if (x.has_start())
      start(x.start());
    else if (x.has_stop())
      stop(x.stop());
    else if (x.has_renew())
      renew(x.renew());
    else
      node_.disconnect("the node sent an unknown request");
  }

  void start(const proto::StartCommand& x) {
    if (commands_.contains(x.id()))
      return node_.disconnect("the node used an id twice");
    auto command = start_command(x, open_files_);
    if (command)
      commands_.emplace(x.id(), std::move(command).value());
    else
      node_.send(not_started(x.id(), command.error().message));
  }

  void stop(const proto::StopCommand& x) {
    auto i = commands_.find(x.id());
    // It may have ended while the request was in transit.
    if (i == commands_.end() || i->second.end)
      return;
    auto& command = i->second;
    constexpr auto longest = uint64_t{24} * 3600 * 1000;
    auto grace = std::chrono::milliseconds{std::min(x.grace_ms(), longest)};
    auto at = clock::now() + grace;
    command.kill_at = std::min(at, command.kill_at.value_or(at));
    command.wants_term = true;
    if (!command.exec_status)
      terminate(command);
  }

  void renew(const proto::RenewCommand& x) {
    auto i = commands_.find(x.id());
    if (i != commands_.end() && i->second.ends_at > read_boot_time())
      i->second.ends_at = std::chrono::nanoseconds{x.ends_at_ns()};
  }

  void terminate(launcher_command& x) {
    kill(-x.pid, SIGTERM);
    // A stopped process would sleep through the grace period.
    kill(-x.pid, SIGCONT);
  }

  // -- pipes ------------------------------------------------------------------

  void read_pipes() {
    // Once for all commands, or the first could always use up the room.
    auto has_room = !node_.is_congested();
    for (auto& [id, x] : commands_) {
      if (x.exec_status)
        check_exec(x);
      if (x.progress && !x.exec_status && has_room)
        read_progress(x);
    }
  }

  void check_exec(launcher_command& x) {
    read_exec_status(x);
    if (x.exec_status || !x.failure.empty())
      return;
    proto::LaunchEvent event;
    event.mutable_started()->set_id(x.id);
    event.mutable_started()->set_pid(x.pid);
    node_.send(event);
    if (x.wants_term && !x.end)
      terminate(x);
  }

  /// Reads a limited amount at a time, so that a command that writes endlessly
  /// does not starve the others.
  void read_progress(launcher_command& x) {
    std::array<char, progress_read_bytes> buffer;
    auto n = read(x.progress.get(), buffer.data(), buffer.size());
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
      return;
    std::vector<line_cutter::line> lines;
    if (n > 0)
      x.lines.append({buffer.data(), static_cast<size_t>(n)}, lines);
    else
      close_progress(x, lines);
    send_lines(x, lines);
  }

  /// Sends what is in the pipe, even if the node is slow, and closes it.
  void drain_progress(launcher_command& x) {
    auto left = 0;
    ioctl(x.progress.get(), FIONREAD, &left);
    for (; left > 0 && x.progress; left -= progress_read_bytes)
      read_progress(x);
    std::vector<line_cutter::line> lines;
    close_progress(x, lines);
    send_lines(x, lines);
  }

  void close_progress(launcher_command& x,
                      std::vector<line_cutter::line>& lines) {
    x.lines.finish(lines);
    x.progress.reset();
  }

  void send_lines(const launcher_command& x,
                  const std::vector<line_cutter::line>& lines) {
    for (auto& line : lines) {
      proto::LaunchEvent event;
      event.mutable_line()->set_id(x.id);
      event.mutable_line()->set_text(line.text);
      event.mutable_line()->set_truncated(line.truncated);
      node_.send(event);
    }
  }

  // -- ends of processes ------------------------------------------------------

  /// Records which signals arrived, but not how often, since they are merged.
  void take_signals() {
    signalfd_siginfo x{};
    while (read(signals_, &x, sizeof(x)) == sizeof(x)) {
      has_dead_ = has_dead_ || x.ssi_signo == SIGCHLD;
      if (x.ssi_signo == SIGTERM && !std::exchange(stopping_, true))
        pass_on_stop();
    }
  }

  void pass_on_stop() const {
    // The keeper may have died, and its pid been reused.
    if (keeper_ != 0 && getppid() == keeper_)
      kill(keeper_, SIGTERM);
  }

  void reap() {
    for (;;) {
      siginfo_t info{};
      auto failed = waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT);
      if (failed || info.si_pid == 0)
        break;
      reap_one(info.si_pid);
    }
    kill_strays();
  }

  void reap_one(pid_t pid) {
    // Until the leader is reaped, its pid identifies this group only.
    if (leaders_contain(pid))
      kill(-pid, SIGKILL);
    launcher_command::ending end;
    if (wait4(pid, &end.wait_status, WNOHANG, &end.usage) != pid)
      return;
    for (auto& [id, x] : commands_) {
      if (x.pid == pid && !x.end) {
        x.end = end;
        x.kill_at.reset();
      }
    }
  }

  bool leaders_contain(pid_t pid) const {
    return std::any_of(commands_.begin(), commands_.end(), [&](auto& entry) {
      return entry.second.pid == pid && !entry.second.end;
    });
  }

  /// Kills processes that left their command's group and outlived it. They are
  /// our children by now, and their environment names their command.
  void kill_strays() {
    strays_of_.clear();
    auto running = std::count_if(commands_.begin(), commands_.end(),
                                 [](auto& x) { return !x.second.end; });
    auto children = children_of(getpid());
    if (children.size() == static_cast<size_t>(running))
      return;
    for (auto pid : children) {
      if (leaders_contain(pid))
        continue;
      auto owner = environment_of(pid, launch_id_variable);
      // Spare a process without an origin: it may belong to a running command.
      if (is_running(owner) || (owner.empty() && running > 0))
        continue;
      strays_of_.insert(owner);
      kill_tree(pid);
    }
  }

  bool is_running(const std::string& id) const {
    return std::any_of(commands_.begin(), commands_.end(), [&](auto& entry) {
      return !entry.second.end && std::to_string(entry.first) == id;
    });
  }

  // -- time and last events ---------------------------------------------------

  void act_on_time() {
    auto now = clock::now();
    auto since_start = read_boot_time();
    for (auto& [id, x] : commands_) {
      auto is_over = x.ends_at.count() > 0 && since_start >= x.ends_at;
      auto is_late = x.kill_at && now >= *x.kill_at;
      if (x.end || (!is_over && !is_late))
        continue;
      // Also the pid: before its setsid the child is still in our own group.
      kill(-x.pid, SIGKILL);
      // It may have become another user's process, e.g. by `sudo`. Nobody could
      // ever end it, so it is not waited for.
      if (kill(x.pid, SIGKILL) != 0 && errno == EPERM)
        x.end = {SIGKILL, {}};
      x.kill_at.reset();
      x.ends_at = {};
    }
  }

  void finish_commands() {
    for (auto i = commands_.begin(); i != commands_.end();) {
      auto& x = i->second;
      if (x.end && is_over(x)) {
        // The signal may have reached the commands first, and ended them.
        take_signals();
        node_.send(x.failure.empty() ? exited(x, stopping_)
                                     : not_started(x.id, x.failure));
        i = commands_.erase(i);
      } else {
        ++i;
      }
    }
  }

  /// Returns a child of ours in *group*, or 0.
  static pid_t child_in_group(pid_t group) {
    for (auto pid : children_of(getpid()))
      if (getpgid(pid) == group)
        return pid;
    return 0;
  }

  /// Returns whether nothing of *x* is left and no more output can come.
  bool is_over(launcher_command& x) {
    // Orphans of the group become our children and are reaped; then the group
    // is empty. A process that may not be killed (setuid) is not waited for.
    if (!x.group_gone && kill(-x.pid, 0) != 0) {
      x.group_gone = true;
      x.outlived_by = errno == EPERM ? child_in_group(x.pid) : 0;
    }
    if (!x.group_gone || strays_of_.contains(std::to_string(x.id)))
      return false;
    if (x.exec_status)
      check_exec(x);
    if (!x.progress)
      return true;
    if (!x.drain_until)
      x.drain_until = clock::now() + drain_time;
    if (clock::now() < *x.drain_until)
      return false;
    drain_progress(x);
    return true;
  }

  // -- member variables -------------------------------------------------------

  launcher_channel node_;
  int signals_;
  pid_t keeper_;
  /// Limit of open files for commands without one of their own.
  rlimit open_files_;
  std::map<uint64_t, launcher_command> commands_;
  /// Ids of commands whose strays were killed but may not be dead yet.
  std::set<std::string> strays_of_;
  /// A process has ended and must be reaped.
  bool has_dead_ = false;
  /// The whole node is being stopped: commands do not end on their own.
  bool stopping_ = false;
};

// -- the process --------------------------------------------------------------

/// Ignores the signals that end a foreground job; the launcher ends only with
/// the node.
void ignore_signals() {
  for (auto x : {SIGINT, SIGHUP, SIGQUIT, SIGPIPE, SIGUSR1, SIGUSR2})
    signal(x, SIG_IGN);
  // If SIGCHLD is inherited as ignored, the kernel reaps children itself.
  signal(SIGCHLD, SIG_DFL);
}

int watch_signals() {
  sigset_t watched;
  sigemptyset(&watched);
  sigaddset(&watched, SIGCHLD);
  sigaddset(&watched, SIGTERM);
  sigprocmask(SIG_SETMASK, &watched, nullptr);
  // It may be ignored when this process starts, and would then never arrive.
  signal(SIGTERM, SIG_DFL);
  return signalfd(-1, &watched, SFD_NONBLOCK | SFD_CLOEXEC);
}

/// Raises the limit of open files for all the pipes. Returns the old limit.
rlimit raise_open_files() {
  rlimit before{};
  getrlimit(RLIMIT_NOFILE, &before);
  auto most = before;
  most.rlim_cur = most.rlim_max;
  setrlimit(RLIMIT_NOFILE, &most);
  return before;
}

/// Occupies descriptors 0 to 3, so that none of ours collides with a command's.
void occupy_low_descriptors() {
  for (;;) {
    auto fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (fd > 3)
      close(fd);
    if (fd < 0 || fd > 3)
      return;
  }
}

} // namespace

int run_launcher(int socket, int lock, pid_t keeper) {
  prctl(PR_SET_NAME, launcher_name);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  setpgid(0, 0);
  ignore_signals();
  close_descriptors_but({socket, lock});
  occupy_low_descriptors();
  auto signals = watch_signals();
  auto open_files = raise_open_files();
  launcher{socket, signals, keeper, open_files}.run();
  while (!kill_descendants().dying.empty())
    std::this_thread::sleep_for(1ms);
  return 0;
}

} // namespace coppice
