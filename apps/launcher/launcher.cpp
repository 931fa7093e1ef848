// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/launcher.hpp"

#include "apps/launcher/command_table.hpp"
#include "apps/launcher/keeper_line.hpp"
#include "apps/launcher/process_tree.hpp"
#include "runtime/os/boot_time.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/journal.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string>
#include <thread>
#include <utility>

namespace coppice {

namespace {

// -- the process --------------------------------------------------------------

/// Ignores the signals that end a foreground job; the launcher ends only with
/// its keeper or its node.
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
  // SIGTERM may be inherited as ignored, and would then never arrive.
  signal(SIGTERM, SIG_DFL);
  return signalfd(-1, &watched, SFD_NONBLOCK | SFD_CLOEXEC);
}

/// Raises the limit of open files for all the pipes. Returns the old limit.
rlim_t raise_open_files() {
  rlimit before{};
  getrlimit(RLIMIT_NOFILE, &before);
  auto raised = before;
  raised.rlim_cur = raised.rlim_max;
  setrlimit(RLIMIT_NOFILE, &raised);
  return before.rlim_cur;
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

/// Sets whether the keeper socket and the lock in *x* stay open across an exec.
void set_inheritable(const proto::LauncherEstate& x, bool is_inherited) {
  for (auto fd : {x.keeper_line(), x.lock()})
    fcntl(fd, F_SETFD, is_inherited ? 0 : FD_CLOEXEC);
}

// -- the loop -----------------------------------------------------------------

/// The launcher: a single poll loop, without blocking calls.
class launcher {
public:
  launcher(unique_fd socket, proto::LauncherEstate estate)
    : signals_(watch_signals()),
      inherited_(std::move(estate)),
      node_(std::move(socket)),
      state_(node_.connected() ? state::serves : state::keeps),
      commands_(node_, inherited_, [this] { return take_signals(); }) {
    inherited_.clear_items();
    inherited_.clear_logs();
  }

  int run() {
    while (state_ != state::ends)
      run_one_iteration();
    // No deadline: a keeper kills this process if it takes too long. Without a
    // keeper, it must hold the data folder's lock while a command is alive.
    for (;;) {
      auto left = kill_descendants();
      if (left.dying.empty() && !left.is_incomplete)
        return 0;
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
    }
  }

private:
  enum class state {
    /// Connected to a node.
    serves,
    /// The node is gone, and the commands that are not kept are being killed.
    clears,
    /// Keeping commands, and waiting for the next node.
    keeps,
    /// Killing all commands and exiting.
    ends,
  };

  void run_one_iteration() {
    if (std::exchange(needs_reaping_, false))
      commands_.reap();
    auto next = commands_.attend();
    node_.flush();
    report_cleanup_done();
    if (state_ != state::ends)
      await(needs_reaping_ ? launch_time{} : next);
  }

  /// Waits for input until *deadline*, and handles it.
  void await(launch_time deadline) {
    // poll ignores negative descriptors.
    std::array<pollfd, 4> fds{{{node_.socket(), node_.poll_events(), 0},
                               {commands_.pipes(), POLLIN, 0},
                               {signals_, POLLIN, 0},
                               {inherited_.keeper_line(), POLLIN, 0}}};
    auto left = std::min<launch_time>(deadline - read_boot_time(),
                                      std::chrono::minutes{1});
    auto ms = std::chrono::ceil<std::chrono::milliseconds>(left).count();
    auto timeout = static_cast<int>(std::max<int64_t>(ms, 0));
    if (poll(fds.data(), fds.size(), timeout) < 0 && errno != EINTR)
      state_ = state::ends;
    if (fds[0].revents & (POLLIN | POLLHUP | POLLERR))
      read_requests();
    if (fds[1].revents != 0)
      commands_.read_pipes();
    if (fds[2].revents != 0)
      take_signals();
    if (fds[3].revents != 0)
      handle_keeper_message();
  }

  void read_requests() {
    for (auto& x : node_.receive())
      if (node_.connected())
        commands_.handle(x);
    if (node_.connected())
      return;
    auto keeps = !node_.is_distrusted() && inherited_.keeper_line() >= 0
                 && commands_.count_kept() > 0;
    state_ = keeps ? state::clears : state::ends;
    node_ = launcher_channel{};
    commands_.lose_node();
  }

  /// Notifies the keeper once only the commands kept for the next node are
  /// left.
  void report_cleanup_done() {
    if (state_ != state::clears || commands_.count_kept() < commands_.size())
      return;
    state_ = send_keeper_opcode(inherited_.keeper_line(), keeper_opcode::keeps)
               ? state::keeps
               : state::ends;
  }

  void handle_keeper_message() {
    auto x = receive_keeper_opcode(inherited_.keeper_line());
    if (x && x->word == keeper_opcode::closed)
      state_ = state::ends;
    if (!x || state_ != state::keeps)
      return;
    if (x->word == keeper_opcode::renew)
      exec_keeper_binary();
    if (x->word != keeper_opcode::next_node)
      return;
    // If the launcher is out of descriptors, the passed socket is lost, and the
    // new node exits at once.
    state_ = x->passed ? state::serves : state::ends;
    node_ = launcher_channel{std::move(x->passed)};
  }

  /// Execs the keeper's binary, and passes all state to it. Returns only if the
  /// exec fails.
  void exec_keeper_binary() {
    auto all = inherited_;
    commands_.save_for_exec(all);
    set_inheritable(all, true);
    unique_fd file{memfd_create("estate", 0)};
    auto number = std::to_string(file.get());
    auto program = "/proc/" + std::to_string(inherited_.keeper()) + "/exe";
    if (file && all.SerializeToFileDescriptor(file.get()))
      execl(program.c_str(), "coppice", launcher_word, resume_flag,
            number.c_str(), nullptr);
    log::print(log::level::warn,
               fmt::format("{}: cannot switch to the new program, so the old "
                           "version keeps running: {}",
                           launcher_name, std::strerror(errno)));
    set_inheritable(all, false);
    commands_.resume_without_exec();
  }

  /// Records which signals arrived, but not how often, since they are merged.
  /// @returns Whether the whole node is being stopped.
  bool take_signals() {
    signalfd_siginfo x{};
    while (read(signals_, &x, sizeof(x)) == sizeof(x)) {
      needs_reaping_ = needs_reaping_ || x.ssi_signo == SIGCHLD;
      if (x.ssi_signo == SIGTERM && !std::exchange(stopping_, true))
        forward_stop_to_keeper();
    }
    return stopping_;
  }

  void forward_stop_to_keeper() const {
    // The keeper may have died, and its pid been reused.
    if (inherited_.keeper() != 0 && getppid() == inherited_.keeper())
      kill(inherited_.keeper(), SIGTERM);
  }

  // -- member variables -------------------------------------------------------

  int signals_;
  /// The state that is passed across an exec, except for commands and logs.
  proto::LauncherEstate inherited_;
  launcher_channel node_;
  state state_;
  command_table commands_;
  /// A process has ended and must be reaped.
  bool needs_reaping_ = true;
  /// The whole node is being stopped, so commands that exit were killed by
  /// that.
  bool stopping_ = false;
};

} // namespace

int run_launcher(const launcher_start& x) {
  prctl(PR_SET_NAME, launcher_name);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  setpgid(0, 0);
  ignore_signals();
  close_descriptors_but({x.socket, x.lock, x.keeper_line});
  // Move the socket above 3: descriptors 0 to 3 must stay occupied, and the
  // socket is closed when its node exits.
  unique_fd socket{fcntl(x.socket, F_DUPFD_CLOEXEC, 4)};
  close(x.socket);
  occupy_low_descriptors();
  proto::LauncherEstate estate;
  estate.set_keeper_line(x.keeper_line);
  estate.set_lock(x.lock);
  estate.set_keeper(x.keeper);
  estate.set_open_files(raise_open_files());
  return launcher{std::move(socket), std::move(estate)}.run();
}

int resume_launcher(int file) {
  proto::LauncherEstate estate;
  if (lseek(file, 0, SEEK_SET) != 0 || !estate.ParseFromFileDescriptor(file)
      || estate.keeper() != getppid()) {
    log::print(
      log::level::error,
      fmt::format("{}: only a launcher can start this", launcher_name));
    return 2;
  }
  close(file);
  prctl(PR_SET_NAME, launcher_name);
  set_inheritable(estate, false);
  occupy_low_descriptors();
  return launcher{unique_fd{}, std::move(estate)}.run();
}

} // namespace coppice
