// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/keeper.hpp"

#include "apps/keeper/keeper_lock.hpp"
#include "apps/keeper/keeper_notify.hpp"
#include "apps/keeper/signal_watch.hpp"
#include "apps/launcher/launcher.hpp"
#include "apps/launcher/process_tree.hpp"
#include "config/node/data_folder.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/printable.hpp"
#include "runtime/supervise/restart_backoff.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

using namespace std::chrono_literals;

using steady = std::chrono::steady_clock;

/// How long a launcher of a dead keeper may take to kill its commands.
constexpr auto lock_patience = 10s;

/// Interval between checks for free space on a full disk.
constexpr auto disk_pause = 500ms;

/// Interval between checks that the data folder still exists.
constexpr auto folder_interval = 1s;

/// Time after which a launcher that does not end is considered stuck.
constexpr auto launcher_patience = 30s;

/// Time after which a killed process that does not end is considered stuck.
constexpr auto stuck_after = 5s;

/// Prints a line in the node's log format. A logger would have to be torn down
/// after each fork.
void print(const char* level, const std::string& text) {
  auto now = std::chrono::system_clock::now();
  auto seconds = std::chrono::system_clock::to_time_t(now);
  auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(
              now.time_since_epoch())
              .count()
            % 1000;
  tm local{};
  localtime_r(&seconds, &local);
  std::array<char, 32> stamp{};
  std::strftime(stamp.data(), stamp.size(), "%F %T", &local);
  std::fprintf(stderr, "%s.%03d %s [keeper] %s\n", stamp.data(),
               static_cast<int>(ms), level, printable(text).c_str());
}

std::string last_error(const std::string& what) {
  return what + ": " + std::strerror(errno);
}

/// Describes a process for messages.
std::string name_of(pid_t pid) {
  return "process " + std::to_string(pid) + " (" + process_name(pid) + ")";
}

process_exit exit_of(int wait_status) {
  if (WIFSIGNALED(wait_status))
    return {WTERMSIG(wait_status), true};
  return {WEXITSTATUS(wait_status), false};
}

/// Returns whether the node ended as it was told to.
bool is_orderly(const process_exit& x) {
  return x == process_exit{node_exit::stop, false}
         || x == process_exit{node_exit::regenerate, false};
}

restart_limits limits_of(const node_config::keeper_section& x) {
  return {x.min_uptime, x.backoff_min, x.backoff_max, x.max_restarts, x.period};
}

result<unique_fd> take_data_folder(const node_config& config) {
  if (!config.data.create && !is_data_folder(config.data.dir))
    return error{ec::not_found, "'" + config.data.dir.string()
                                  + "' is not a data folder, and data.create "
                                    "is no: is its disk mounted?"};
  if (auto made = create_data_folder(config.data.dir); !made)
    return made.error();
  return lock_data_folder(config.data.dir, lock_patience);
}

// -- keeper -------------------------------------------------------------------

/// The keeper: starts, watches, cleans up, decides; one incarnation at a time.
class keeper {
public:
  using node_function = std::function<int(const node_environment&)>;

  keeper(const node_config& config, const node_function& run_node,
         keeper_start start)
    : config_(config),
      run_node_(run_node),
      lock_(std::move(start.lock)),
      http_(std::move(start.http)),
      hand_over_(std::move(start.hand_over)),
      backoff_(limits_of(config.keeper)),
      restarts_(start.restarts),
      last_end_(std::move(start.last_end)) {}

  int run() {
    for (;;) {
      auto number = take_number();
      if (stopping_)
        return stopped({});
      auto start_time = steady::now();
      auto end = start(number) ? watch() : process_exit{1, false};
      auto uptime = std::chrono::duration_cast<std::chrono::milliseconds>(
        steady::now() - start_time);
      clean_up();
      look_after_folder();
      if (stopping_)
        return stopped(end);
      if (folder_lost_) {
        if (!renew_folder())
          return node_exit::usage;
        continue;
      }
      auto next = backoff_.decide(end, uptime, steady::now());
      if (next.action == restart_decision::action_type::stop)
        return gave_up(next);
      announce(next);
      ++restarts_;
      last_end_ = next.reason;
      if (!pause(next.delay))
        return stopped({});
      if (end == process_exit{node_exit::regenerate, false})
        renew_program();
    }
  }

private:
  /// Continues as the program on disk, if that can run this node.
  void renew_program() {
    if (!hand_over_)
      return;
    // The next program blocks the signals again.
    signals_.undo();
    auto why = hand_over_({lock_.get(), http_.get(), restarts_, last_end_});
    signals_ = signal_watch{};
    trouble_ = std::string{unrenewed}
               + ", because the new one cannot run: " + why.message;
    print("error", "node " + config_.node.id + ": " + trouble_);
  }

  // -- start ------------------------------------------------------------------

  /// Takes the number of the next incarnation. Waits while the disk is full,
  /// because that must not count as a crash, of which only a few are allowed.
  result<uint64_t> take_number() {
    for (auto told = false;; told = true) {
      auto number
        = next_incarnation(config_.data.dir, std::chrono::system_clock::now());
      if (number || !is_disk_full(config_.data.dir))
        return number;
      if (!told)
        print("error", number.error().message
                         + "; the node starts when there is free space");
      if (!pause(disk_pause))
        return number;
    }
  }

  bool start(const result<uint64_t>& number) {
    int sockets[2];
    int ready[2];
    if (!number) {
      print("error", number.error().message);
      return false;
    }
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) != 0) {
      print("error", last_error("cannot make a socket pair"));
      return false;
    }
    unique_fd node_end{sockets[0]};
    unique_fd launcher_end{sockets[1]};
    if (pipe2(ready, O_CLOEXEC) != 0) {
      print("error", last_error("cannot make a pipe"));
      return false;
    }
    ready_ = unique_fd{ready[0]};
    unique_fd ready_end{ready[1]};
    launcher_ = fork_launcher(launcher_end.get());
    launcher_end.reset();
    node_
      = fork_node({node_end.get(), ready_end.get(), http_.get(), number.value(),
                   getpid(), restarts_, last_end_, trouble_});
    print("info", "started incarnation " + std::to_string(number.value())
                    + " of node " + config_.node.id + " as process "
                    + std::to_string(node_));
    return launcher_ > 0 && node_ > 0;
  }

  pid_t fork_launcher(int socket) {
    auto pid = fork();
    if (pid == 0) {
      http_.reset();
      _exit(run_launcher(socket, lock_.get(), getppid()));
    }
    if (pid < 0)
      print("error", last_error("cannot fork the launcher"));
    return pid;
  }

  pid_t fork_node(const node_environment& environment) {
    auto pid = fork();
    if (pid == 0)
      become_node(environment);
    if (pid < 0)
      print("error", last_error("cannot fork the node"));
    return pid;
  }

  [[noreturn]] void become_node(const node_environment& environment) {
    prctl(PR_SET_NAME, node_process_name);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    // The keeper may have died before the line above.
    if (getppid() != environment.keeper)
      _exit(node_exit::gave_up);
    // A group of its own: Ctrl-C is for the keeper, which then stops the node.
    setpgid(0, 0);
    signals_.undo();
    ready_.reset();
    auto code = run_node_(environment);
    std::fflush(nullptr);
    // Not `exit`: what the program had open at the fork belongs to the keeper.
    _exit(code);
  }

  // -- watch ------------------------------------------------------------------

  /// Waits for the end of the node.
  process_exit watch() {
    while (!node_end_) {
      auto next_look = steady::now() + folder_interval;
      wait_for_something(
        std::min(stop_deadline_.value_or(next_look), next_look));
      handle_signals();
      handle_ready();
      look_after_folder();
      if (stop_deadline_ && steady::now() >= *stop_deadline_)
        kill_node("does not stop");
    }
    auto result = *node_end_;
    print(is_orderly(result) ? "info" : "warn",
          "node ended with " + to_string(result));
    return result;
  }

  void wait_for_something(steady::time_point deadline) {
    is_ready_readable_ = false;
    deadline = signs_of_life_.give(deadline);
    auto left
      = std::chrono::ceil<std::chrono::milliseconds>(deadline - steady::now());
    auto timeout
      = static_cast<int>(std::clamp<int64_t>(left.count(), 0, 60'000));
    // poll ignores negative descriptors.
    std::array<pollfd, 2> fds{pollfd{signals_.fd(), POLLIN, 0},
                              pollfd{ready_.get(), POLLIN, 0}};
    if (poll(fds.data(), fds.size(), timeout) < 0)
      return;
    is_ready_readable_ = fds[1].revents != 0;
  }

  void handle_signals() {
    while (auto number = signals_.next()) {
      if (number == SIGCHLD)
        reap();
      else
        begin_stop(number);
    }
  }

  void reap() {
    for (;;) {
      auto status = 0;
      auto pid = waitpid(-1, &status, WNOHANG);
      if (pid <= 0)
        return;
      if (pid == node_)
        node_end_ = exit_of(status);
      else if (pid == launcher_)
        on_launcher_end(status);
    }
  }

  void on_launcher_end(int status) {
    launcher_ = -1;
    if (node_end_)
      return; // The launcher ended because the node did.
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
      // The node has closed its end of the socket: it is ending, or must be
      // ended. A process that is already exiting keeps its exit code.
      if (node_ > 0)
        kill(node_, SIGKILL);
      return;
    }
    print("warn", "launcher ended with " + to_string(exit_of(status)));
    kill_node("cannot run without a launcher");
  }

  void begin_stop(int number) {
    if (stopping_)
      return;
    stopping_ = true;
    print("info", "stops the node: " + to_string(process_exit{number, true}));
    notify_service_manager("STOPPING=1");
    // Nobody would serve the connections that wait.
    http_.reset();
    if (node_end_ || node_ <= 0)
      return;
    kill(node_, SIGTERM);
    stop_deadline_ = steady::now() + config_.keeper.stop_timeout;
  }

  void kill_node(const char* why) {
    stop_deadline_.reset();
    if (node_end_ || node_ <= 0)
      return;
    print("warn", std::string{"kills the node: it "} + why);
    kill(node_, SIGKILL);
  }

  void handle_ready() {
    if (!ready_ || !is_ready_readable_)
      return;
    char byte = 0;
    if (read(ready_.get(), &byte, 1) == 1) {
      print("info", "node is ready");
      backoff_.served();
      notify_service_manager("READY=1");
    }
    ready_.reset();
  }

  // -- the data folder --------------------------------------------------------

  /// Returns whether no other node has the state that this one has.
  bool is_only_manager() const {
    return config_.node.roles.manager && config_.cluster.managers.size() <= 1;
  }

  /// Detects that the data folder was deleted. From then on only files that are
  /// already open work.
  void look_after_folder() {
    if (folder_lost_ || is_locked_by(config_.data.dir, lock_.get()))
      return;
    folder_lost_ = true;
    auto what = "'" + config_.data.dir.string() + "' was deleted";
    if (is_only_manager()) {
      print("error", what
                       + "; the data of this node is lost when it ends: save "
                         "it first, with 'coppice backup'");
      mark_deleted(config_.data.dir);
      return;
    }
    // It would lose whatever it receives from here on, and others rely on that.
    print("error", what + "; the node restarts with an empty one");
    if (node_end_ || node_ <= 0)
      return;
    kill(node_, SIGTERM);
    stop_deadline_ = steady::now() + config_.keeper.stop_timeout;
  }

  /// Recreates the data folder, unless that would hide a loss.
  bool renew_folder() {
    if (is_only_manager())
      mark_deleted(config_.data.dir);
    auto lock = take_data_folder(config_);
    // The deletion may still be in progress.
    for (auto n = 0; !lock && !is_only_manager() && n < 100 && pause(100ms);
         ++n)
      lock = take_data_folder(config_);
    if (!lock) {
      print("error", lock.error().message);
      return false;
    }
    lock_ = std::move(lock.value());
    folder_lost_ = false;
    return true;
  }

  // -- clean up ---------------------------------------------------------------

  /// Returns once no process of the incarnation is alive.
  void clean_up() {
    ready_.reset();
    // Only possible after a start that failed halfway.
    if (node_ > 0 && !node_end_)
      kill(node_, SIGKILL);
    wait_for_launcher();
    end_remains();
    node_ = -1;
    launcher_ = -1;
    node_end_.reset();
    stop_deadline_.reset();
  }

  /// Waits for the launcher, which ends all commands because the node is gone.
  void wait_for_launcher() {
    auto deadline = steady::now() + launcher_patience;
    while (launcher_ > 0 && steady::now() < deadline) {
      wait_for_something(deadline);
      handle_signals();
    }
    if (launcher_ <= 0)
      return;
    print("warn", "kills the launcher: it does not stop");
    kill(launcher_, SIGKILL);
  }

  /// Kills what a killed launcher left behind: it has become our child.
  void end_remains() {
    auto begin = steady::now();
    auto told = false;
    for (;;) {
      auto left = kill_descendants();
      if (left.dying.empty())
        return leave_alone(left.foreign);
      auto is_stuck = steady::now() >= begin + stuck_after;
      if (is_stuck && !std::exchange(told, true))
        print("warn", "waits for " + name_of(left.dying.front())
                        + ", which was killed but does not end: it may hang on "
                          "a disk or a network");
      if (is_stuck && stopping_)
        return leave_alone(left.foreign);
      wait_for_something(steady::now() + 5ms);
      handle_signals();
    }
  }

  static void leave_alone(const std::vector<pid_t>& foreign) {
    for (auto pid : foreign)
      print(
        "warn",
        "leaves " + name_of(pid)
          + " alone: it belongs to another user, so this node may not kill it");
  }

  // -- what follows -----------------------------------------------------------

  int stopped(process_exit end) {
    // This also covers a node that was still starting, or about to restart.
    auto in_order = is_orderly(end) || end == process_exit{SIGTERM, true};
    print("info", in_order ? "stopped" : "stopped, but not cleanly");
    return in_order ? 0 : 1;
  }

  int gave_up(const restart_decision& x) {
    print(x.exit_code == 0 ? "info" : "error",
          (x.exit_code == 0 ? "ends: node " : "gives up: ") + x.reason);
    return x.exit_code;
  }

  void announce(const restart_decision& x) {
    auto when = x.delay.count() == 0
                  ? std::string{"at once"}
                  : "in " + std::to_string(x.delay.count()) + " ms";
    print("info", "restarts the node " + when + ": " + x.reason);
  }

  /// Waits for *delay*, or until the keeper is told to stop.
  bool pause(std::chrono::milliseconds delay) {
    auto deadline = steady::now() + delay;
    handle_signals();
    while (!stopping_ && steady::now() < deadline) {
      wait_for_something(deadline);
      handle_signals();
    }
    return !stopping_;
  }

  // -- member variables -------------------------------------------------------

  const node_config& config_;
  const node_function& run_node_;
  unique_fd lock_;
  unique_fd http_;
  std::function<error(keeper_estate)> hand_over_;
  signal_watch signals_;
  restart_backoff backoff_;
  uint32_t restarts_;
  std::string last_end_;
  /// See `node_environment`.
  std::string trouble_;

  signs_of_life signs_of_life_;

  pid_t node_ = -1;
  pid_t launcher_ = -1;
  /// Read end of the pipe on which the node reports that it is ready.
  unique_fd ready_;
  bool is_ready_readable_ = false;
  std::optional<process_exit> node_end_;
  bool stopping_ = false;
  std::optional<steady::time_point> stop_deadline_;
  /// The data folder was deleted.
  bool folder_lost_ = false;
};

} // namespace

int run_keeper(const node_config& config, keeper_start start,
               const std::function<int(const node_environment&)>& run_node) {
  prctl(PR_SET_NAME, keeper_name);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (!start.lock || !is_locked_by(config.data.dir, start.lock.get())) {
    auto lock = take_data_folder(config);
    if (!lock) {
      std::fprintf(stderr, "coppice node: %s: %s\n",
                   config.where("data.dir").c_str(),
                   lock.error().message.c_str());
      return node_exit::usage;
    }
    start.lock = std::move(lock.value());
  }
  return keeper{config, run_node, std::move(start)}.run();
}

} // namespace coppice
