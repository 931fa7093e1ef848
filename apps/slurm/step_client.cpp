// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How `srun` reaches another node of its job: through `coppice exec`, which
// runs a relay to the wrapper there. So there is no further port or secret.

#include "apps/slurm/child_processes.hpp"
#include "apps/slurm/session.hpp"
#include "apps/slurm/step_parts.hpp"
#include "apps/slurm/step_pump.hpp"
#include "apps/slurm/step_server.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/os/files.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <optional>
#include <thread>

namespace coppice::slurm {

namespace {

using namespace std::chrono_literals;

/// Exit codes of a shell that cannot start a program.
constexpr int cannot_execute_code = 126;
constexpr int not_found_code = 127;

constexpr auto min_reconnect_delay = 50ms;
constexpr auto max_reconnect_delay = 2'000ms;

/// After this long without a working connection, the user gets a warning.
constexpr auto reconnect_warning_delay = 30s;

class node_client {
public:
  using clock = std::chrono::steady_clock;

  node_client(session& self, const words& args)
    : self_(self),
      rank_(args[0]),
      name_(args[1]) {
    proto::StepFrame x;
    x.mutable_start()->mutable_arguments()->Add(args.begin() + 2, args.end());
    for (auto& [name, value] : job_)
      x.mutable_start()->add_environment(name + '=' + value);
    pump_.channel.send(std::move(x));
    pump_.sources[STDIN_FILENO] = unique_fd{STDIN_FILENO};
    for (auto stream : {STDOUT_FILENO, STDERR_FILENO})
      pump_.sinks[static_cast<uint32_t>(stream)]
        = unique_fd{fcntl(stream, F_DUPFD_CLOEXEC, 3)};
    sigset_t all;
    sigfillset(&all);
    signals_ = unique_fd{signalfd(-1, &all, SFD_CLOEXEC | SFD_NONBLOCK)};
  }

  command_result run() {
    for (;;) {
      pump_.turn(signals_.get(),
                 pump_.is_connected() ? 1'000ms : min_reconnect_delay);
      forward_signals();
      if (auto* x = pump_.channel.next(); x && !x->has_data())
        return finish(static_cast<int>(x->exit_code()));
      if (pump_.is_connected() || pump_.channel.next())
        continue;
      COPPICE_TRY(session_ > 0 ? end_session() : begin_session());
    }
  }

private:
  void forward_signals() {
    auto send = [this](uint32_t signal) {
      proto::StepFrame x;
      x.set_signal(signal);
      pump_.channel.send(std::move(x));
    };
    for (signalfd_siginfo x{}; read(signals_.get(), &x, sizeof(x)) > 0;)
      if (x.ssi_signo > step_signal_offset)
        send(x.ssi_signo - step_signal_offset);
      else if (x.ssi_signo == SIGTERM && !stopped_at_)
        stopped_at_ = clock::now();
    if (pump_.take_broken_sink())
      send(SIGPIPE);
  }

  result<> begin_session() {
    if (clock::now() < retry_at_)
      return ok();
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
      return error{ec::system_failure, std::string{"cannot create a socket: "}
                                         + std::strerror(errno)};
    pump_.connect(unique_fd{ends[0]});
    const unique_fd theirs{ends[1]};
    errors_ = unique_fd{memfd_create("errors", MFD_CLOEXEC)};
    session_ = COPPICE_TRY(start_program(
      {job_folder() / "bin" / "coppice", "exec", "--no-terminal",
       value_in(job_, "COPPICE_TASK_ID") + '/' + rank_, "--", "/bin/sh", "-c",
       R"(exec "$COPPICE_PROGRAM" slurm relay "$@")", "relay",
       value_in(job_, "COPPICE_ATTEMPT"), name_},
      job_, {theirs.get(), theirs.get(), errors_.get()}));
    began_at_ = clock::now();
    return ok();
  }

  /// Decides when to try again. If the node is lost, the whole job is stopped.
  result<> end_session() {
    auto status = 0;
    kill(session_, SIGKILL); // It is alive only if it has sent garbage.
    waitpid(std::exchange(session_, 0), &status, 0);
    auto now = clock::now();
    auto text = read_part(errors_.get(), 0,
                          static_cast<size_t>(std::clamp<off_t>(
                            lseek(errors_.get(), 0, SEEK_END), 0, 1'000)),
                          {});
    auto why = "cannot reach node " + rank_ + " of the job: "
               + (text ? text.value().substr(0, text.value().find('\n')) : "");
    auto code = exit_code_of(status);
    if (code == cannot_execute_code || code == not_found_code
        || (stopped_at_ && began_at_ > *stopped_at_))
      return error{ec::unreachable, why};
    if (pump_.take_received()) {
      delay_ = min_reconnect_delay;
      warn_at_ = now + reconnect_warning_delay;
    } else if (now >= warn_at_) {
      self_.warn(why + "; still trying");
      warn_at_ = clock::time_point::max();
    }
    retry_at_
      = now + std::exchange(delay_, std::min(2 * delay_, max_reconnect_delay));
    return ok();
  }

  /// Acknowledges the exit, so that the other node forgets the step.
  int finish(int code) {
    pump_.channel.pop();
    pump_.sources.clear();
    for (auto until = clock::now() + 2s;
         pump_.is_connected() && clock::now() < until;)
      pump_.turn(-1, 100ms);
    if (session_ > 0)
      kill(session_, SIGKILL);
    return code;
  }

  session& self_;
  std::string rank_;
  std::string name_;
  variables job_ = own_environment();
  step_pump pump_;
  unique_fd signals_;

  /// The `coppice exec` of the current connection, and its error output.
  pid_t session_ = 0;
  unique_fd errors_;
  clock::time_point began_at_;

  std::chrono::milliseconds delay_ = min_reconnect_delay;
  clock::time_point retry_at_;
  clock::time_point warn_at_ = clock::now() + reconnect_warning_delay;

  /// When the worker began to stop the job. One more connection is tried then.
  std::optional<clock::time_point> stopped_at_;
};

} // namespace

command_result reach_node(session&, const words& args) {
  if (args.size() < 2 || job_folder().empty())
    return error{ec::invalid_argument, "only srun can run this"};
  follow_parent();
  session self{"srun"};
  auto code = node_client{self, args}.run();
  if (!code)
    self.report("error: " + code.error().message);
  return code ? code.value() : 1;
}

command_result relay_step(const words& args) {
  auto job = own_environment();
  if (args.size() != 2 || args[0] != value_in(job, "COPPICE_ATTEMPT"))
    return error{ec::conflict,
                 "the step belongs to another attempt of the job"};
  auto socket = COPPICE_TRY(connect_to_step(
    std::filesystem::path{value_in(job, "COPPICE_ATTEMPT_FOLDER")} / "slurm",
    args[1]));
  auto fd = socket.release();
  std::thread{[fd] {
    read_chunks(STDIN_FILENO,
                [&](auto bytes) { return write_fully(fd, bytes); });
    shutdown(fd, SHUT_RDWR);
  }}.detach();
  read_chunks(fd, [](auto bytes) { return write_fully(STDOUT_FILENO, bytes); });
  return 0;
}

} // namespace coppice::slurm
