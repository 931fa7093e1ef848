// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/keeper.hpp"

#include "apps/keeper/crash_log.hpp"
#include "apps/keeper/keeper_launcher.hpp"
#include "apps/keeper/keeper_lock.hpp"
#include "apps/keeper/keeper_log.hpp"
#include "apps/keeper/keeper_notify.hpp"
#include "apps/keeper/signal_watch.hpp"
#include "apps/launcher/delegation.hpp"
#include "config/node/data_folder.hpp"
#include "config/node/saved_managers.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/os/crash_report.hpp"
#include "runtime/os/journal.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/supervise/restart_backoff.hpp"
#include "runtime/task/code_fault.hpp"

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
#include <optional>
#include <string>
#include <tuple>
#include <utility>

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

std::string last_error(const std::string& what) {
  return what + ": " + std::strerror(errno);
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
  COPPICE_TRY(create_data_folder(config.data.dir));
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
      http_public_(std::move(start.http_public)),
      hand_over_(std::move(start.hand_over)),
      next_adopts_(std::move(start.next_adopts)),
      backoff_(limits_of(config.keeper)),
      restarts_(start.restarts),
      last_end_(std::move(start.last_end)),
      launcher_(start.launcher, std::move(start.launcher_line),
                [this](steady::time_point deadline) {
                  wait_for_something(deadline);
                  handle_signals();
                  return stopping_;
                }) {}

  int run() {
    auto code = run_incarnations();
    launcher_.end();
    return code;
  }

private:
  int run_incarnations() {
    reap(); // A launcher may have ended while this process became this program.
    for (;;) {
      auto number = take_number();
      if (stopping_)
        return stopped({});
      auto start_time = steady::now();
      auto end = start(number) ? watch() : process_exit{1, false};
      auto uptime = std::chrono::duration_cast<std::chrono::milliseconds>(
        steady::now() - start_time);
      auto report = crashes_.collect(number ? number.value() : 0, end);
      clean_up();
      look_after_folder();
      if (stopping_)
        return stopped(end);
      if (folder_lost_) {
        launcher_.end();
        if (!renew_folder())
          return node_exit::usage;
        continue;
      }
      auto next = decide(end, report, uptime);
      if (next.action == restart_decision::action_type::stop)
        return gave_up(next);
      if (next.suspects_commands)
        give_up_commands("one of them may be the cause of the crashes");
      announce(next);
      ++restarts_;
      last_end_ = next.reason;
      if (!pause(next.delay))
        return stopped({});
      if (end == process_exit{node_exit::regenerate, false})
        renew_program();
    }
  }

  restart_decision decide(process_exit end, const proto::CodeFault& report,
                          std::chrono::milliseconds uptime) {
    if (has_culprit(report))
      return backoff_.excuse(describe(report));
    backoff_.set_disk_full(is_disk_full(config_.data.dir));
    auto out = backoff_.decide(end, uptime, steady::now());
    if (!report.cause().empty())
      out.reason += "; " + report.cause();
    return out;
  }

  /// Continues as the program on disk, if that can run this node.
  void renew_program() {
    if (!hand_over_)
      return;
    if (launcher_.keeps() && !next_adopts_())
      give_up_commands("the new version of the program cannot take them over");
    // The next program blocks the signals again.
    signals_.undo();
    auto why
      = hand_over_({lock_.get(), http_.get(), launcher_.pid(), launcher_.line(),
                    restarts_, last_end_, http_public_.get()});
    signals_ = signal_watch{};
    reap(); // The signal of a launcher that ended in the meantime is lost.
    trouble_ = std::string{unrenewed}
               + ", because the new one cannot run: " + why.message;
    keeper_log("error", "node " + config_.node.id + ": " + trouble_);
  }

  // -- start ------------------------------------------------------------------

  /// Takes the number of the next incarnation. Waits while the disk is full, or
  /// fails after the first start: that must not count as a crash, of which only
  /// a few are allowed.
  result<uint64_t> take_number() {
    for (auto told = false;; told = true) {
      auto number
        = next_incarnation(config_.data.dir, std::chrono::system_clock::now());
      auto is_full = !number && is_disk_full(config_.data.dir);
      if (number
          || (!is_full
              && (restarts_ == 0
                  || !is_locked_by(config_.data.dir, lock_.get()))))
        return number;
      if (!told)
        keeper_log("error",
                   number.error().message + "; the node starts when "
                     + (is_full ? "there is free space" : "its disk works"));
      if (!pause(disk_pause))
        return number;
    }
  }

  bool start(const result<uint64_t>& number) {
    int sockets[2];
    int ready[2];
    if (!number) {
      keeper_log("error", number.error().message);
      return false;
    }
    // The launcher may have died since the last node did.
    launcher_.listen();
    if (!launcher_.keeps())
      launcher_.end();
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) != 0) {
      keeper_log("error", last_error("cannot make a socket pair"));
      return false;
    }
    unique_fd node_end{sockets[0]};
    unique_fd launcher_end{sockets[1]};
    if (pipe2(ready, O_CLOEXEC) != 0) {
      keeper_log("error", last_error("cannot make a pipe"));
      return false;
    }
    ready_ = unique_fd{ready[0]};
    unique_fd ready_end{ready[1]};
    if (auto served = launcher_.serve(launcher_end.get(), lock_.get());
        !served) {
      keeper_log("error", served.error().message);
      return false;
    }
    launcher_end.reset();
    auto keeper_pid = getpid();
    node_ = fork();
    if (node_ == 0)
      become_node({node_end.get(), ready_end.get(), http_.get(), number.value(),
                   keeper_pid, restarts_, last_end_, trouble_,
                   http_public_.get(), crashes_.crashes()});
    if (node_ < 0)
      keeper_log("error", last_error("cannot fork the node"));
    else
      keeper_log("info", "started incarnation " + std::to_string(number.value())
                           + " of node " + config_.node.id + " as process "
                           + std::to_string(node_));
    return node_ > 0;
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
    // The launcher must see it closed when the keeper dies.
    launcher_.dismiss();
    report_crashes_to(crashes_.node_end());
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
      if (launcher_.keeps())
        end_cut_off_node();
      look_after_folder();
      if (stop_deadline_ && steady::now() >= *stop_deadline_)
        kill_node("does not stop");
    }
    auto result = *node_end_;
    keeper_log(is_orderly(result) ? "info" : "warn",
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
    std::array<pollfd, 3> fds{pollfd{signals_.fd(), POLLIN, 0},
                              pollfd{ready_.get(), POLLIN, 0},
                              pollfd{launcher_.line(), POLLIN, 0}};
    if (poll(fds.data(), fds.size(), timeout) < 0)
      return;
    is_ready_readable_ = fds[1].revents != 0;
    launcher_.listen();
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
      else if (pid == launcher_.pid())
        on_launcher_end(status);
    }
  }

  void on_launcher_end(int status) {
    launcher_.ended();
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
      return end_cut_off_node();
    keeper_log("warn", "launcher ended with " + to_string(exit_of(status)));
    kill_node("cannot run without a launcher");
  }

  /// The node has closed its end of the socket to the launcher: it is ending,
  /// or must be ended. A process that is already exiting keeps its exit code.
  void end_cut_off_node() const {
    if (node_ > 0 && !node_end_)
      kill(node_, SIGKILL);
  }

  void begin_stop(int number) {
    if (stopping_)
      return;
    stopping_ = true;
    keeper_log("info",
               "stopping the node: " + to_string(process_exit{number, true}));
    notify_service_manager("STOPPING=1");
    // Nobody would serve the connections that wait.
    http_.reset();
    http_public_.reset();
    if (node_end_ || node_ <= 0)
      return;
    kill(node_, SIGTERM);
    stop_deadline_ = steady::now() + config_.keeper.stop_timeout;
  }

  void kill_node(const char* why) {
    stop_deadline_.reset();
    if (node_end_ || node_ <= 0)
      return;
    keeper_log("warn", std::string{"killing the node: it "} + why);
    kill(node_, SIGKILL);
  }

  void handle_ready() {
    if (!ready_ || !is_ready_readable_)
      return;
    char byte = 0;
    if (read(ready_.get(), &byte, 1) == 1) {
      keeper_log("info", "node is ready");
      backoff_.served();
      notify_service_manager("READY=1");
    }
    ready_.reset();
  }

  // -- the data folder --------------------------------------------------------

  /// Returns whether no other node has the state that this one has.
  bool is_only_manager() const {
    auto current = config_;
    std::ignore
      = load_saved_managers(current); // Or else the list at its start.
    return current.node.roles.manager && current.cluster.managers.size() <= 1;
  }

  /// Detects that the data folder was deleted. From then on only files that are
  /// already open work.
  void look_after_folder() {
    if (folder_lost_ || is_locked_by(config_.data.dir, lock_.get()))
      return;
    folder_lost_ = true;
    auto what = "'" + config_.data.dir.string() + "' was deleted";
    if (is_only_manager()) {
      keeper_log("error",
                 what
                   + "; the data of this node is lost when it ends: save "
                     "it first, with 'coppice backup'");
      mark_deleted(config_.data.dir);
      return;
    }
    // It would lose whatever it receives from here on, and others rely on that.
    keeper_log("error", what + "; the node restarts with an empty one");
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
      keeper_log("error", lock.error().message);
      return false;
    }
    lock_ = std::move(lock.value());
    folder_lost_ = false;
    return true;
  }

  // -- clean up ---------------------------------------------------------------

  /// Returns once only those processes of the incarnation are alive that the
  /// launcher keeps, or when the `cleanup_timeouts` have passed.
  void clean_up() {
    ready_.reset();
    launcher_.await_clearance();
    if (!launcher_.keeps())
      launcher_.end();
    node_ = -1;
    node_end_.reset();
    stop_deadline_.reset();
  }

  void give_up_commands(const std::string& why) {
    if (launcher_.keeps())
      keeper_log("warn", "killing the commands of the node: " + why);
    launcher_.end();
  }

  // -- what follows -----------------------------------------------------------

  int stopped(process_exit end) {
    // This also covers a node that was still starting, or about to restart.
    auto in_order = is_orderly(end) || end == process_exit{SIGTERM, true};
    keeper_log("info", in_order ? "stopped" : "stopped, but not cleanly");
    return in_order ? 0 : 1;
  }

  int gave_up(const restart_decision& x) {
    keeper_log(
      x.exit_code == 0 ? "info" : "error",
      (x.exit_code == 0 ? "exiting: node " : "not restarting the node: ")
        + x.reason);
    return x.exit_code;
  }

  void announce(const restart_decision& x) {
    auto when = x.delay.count() == 0
                  ? std::string{"at once"}
                  : "in " + std::to_string(x.delay.count()) + " ms";
    keeper_log("info", "restarting the node " + when + ": " + x.reason);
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
  unique_fd http_public_;
  std::function<error(keeper_estate)> hand_over_;
  std::function<bool()> next_adopts_;
  signal_watch signals_;
  restart_backoff backoff_;

  crash_log crashes_;
  uint32_t restarts_;
  std::string last_end_;
  /// See `node_environment`.
  std::string trouble_;

  signs_of_life signs_of_life_;

  pid_t node_ = -1;
  keeper_launcher launcher_;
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
      log::print(log::level::error, "coppice node: " + config.where("data.dir")
                                      + ": " + lock.error().message);
      return node_exit::usage;
    }
    start.lock = std::move(lock.value());
  }
  if (config.node.roles.worker)
    if (auto claimed = claim_control_group(); !claimed)
      keeper_log("warn", claimed.error().message);
  return keeper{config, run_node, std::move(start)}.run();
}

} // namespace coppice
