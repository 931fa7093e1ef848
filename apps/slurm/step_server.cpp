// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/step_server.hpp"

#include "apps/slurm/child_processes.hpp"
#include "apps/slurm/step_pump.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/os/own_thread.hpp"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <map>
#include <mutex>
#include <thread>

namespace coppice::slurm {

namespace {

using namespace std::chrono_literals;

constexpr auto step_socket_name = "socket";
constexpr size_t max_step_name_bytes = 64;

/// Calls `bind` or `connect`. The path of *folder* may be too long for an
/// address, so this goes through a descriptor.
result<unique_fd>
open_step_socket(const std::filesystem::path& folder,
                 int (*call)(int, const sockaddr*, socklen_t)) {
  const unique_fd dir{open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
  unique_fd out{socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  auto path
    = "/proc/self/fd/" + std::to_string(dir.get()) + '/' + step_socket_name;
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  if (!dir || !out
      || call(out.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address))
           != 0)
    return error{ec::unreachable, "cannot use the socket in " + folder.string()
                                    + ": " + std::strerror(errno)};
  return out;
}

/// Reads the line with which a connection begins; empty if there is none.
std::string read_step_name(int fd) {
  std::string out;
  for (char c = 0; out.size() < max_step_name_bytes && read(fd, &c, 1) == 1;
       out += c)
    if (c == '\n')
      return out;
  return {};
}

/// The part of one step on this node.
class served_part {
public:
  served_part(std::filesystem::path folder,
              std::shared_ptr<const variables> node)
    : folder_(std::move(folder)),
      node_(std::move(node)) {}

  /// Thread-safe.
  void reconnect(unique_fd socket) {
    const std::lock_guard guard{mutex_};
    next_socket_ = std::move(socket);
    eventfd_write(wake_.get(), 1);
  }

  /// Returns once `srun` has got the exit code.
  void run() {
    while (!has_exited_ || !pump_.channel.is_all_acknowledged()) {
      // The end of the output usually means that the process is about to exit.
      pump_.turn(wake_.get(), pid_ > 0 && pump_.sources.empty() ? 5ms : 200ms);
      take_socket();
      if (auto* x = pump_.channel.next(); x && !x->has_data()) {
        if (x->has_start() && pid_ == 0 && !has_exited_)
          start(x->start());
        pump_.channel.pop();
      }
      for (auto signal : pump_.channel.take_signals())
        if (pid_ > 0 && std::cmp_less_equal(signal, max_step_signal))
          kill(pid_, step_signal_offset + static_cast<int>(signal));
      if (auto status = 0; pid_ > 0 && waitpid(pid_, &status, WNOHANG) == pid_)
        finish(exit_code_of(status));
    }
  }

  bool is_running() const {
    return pid_ > 0;
  }

private:
  void take_socket() {
    const std::lock_guard guard{mutex_};
    if (eventfd_t count = 0;
        next_socket_ && eventfd_read(wake_.get(), &count) == 0)
      pump_.connect(std::exchange(next_socket_, {}));
  }

  void start(const proto::StepStart& x) {
    auto pid = start_srun(x);
    if (pid) {
      pid_ = pid.value();
      return;
    }
    proto::StepFrame failure;
    failure.mutable_data()->set_stream(STDERR_FILENO);
    failure.mutable_data()->set_bytes("srun: error: " + pid.error().message
                                      + '\n');
    pump_.channel.send(std::move(failure));
    finish(1);
  }

  result<pid_t> start_srun(const proto::StepStart& x) {
    std::array<unique_fd, 3> streams;
    for (uint32_t i = 0; i < streams.size(); ++i) {
      auto [from, to] = COPPICE_TRY(create_pipe());
      streams.at(i) = std::move(i == STDIN_FILENO ? from : to);
      (i == STDIN_FILENO ? pump_.sinks : pump_.sources)[i]
        = std::move(i == STDIN_FILENO ? to : from);
    }
    variables caller;
    for (auto& entry : x.environment())
      caller[entry.substr(0, entry.find('='))]
        = entry.substr(entry.find('=') + 1);
    words argv{folder_ / "bin" / "srun"};
    for (auto& word : x.arguments())
      argv.push_back(with_paths_of_node(word, caller, *node_));
    return start_program(
      argv, environment_on_node(caller, *node_),
      {streams[0].get(), streams[1].get(), streams[2].get()});
  }

  void finish(int code) {
    pump_.close_sources();
    pump_.sinks.clear();
    proto::StepFrame x;
    x.set_exit_code(static_cast<uint32_t>(code));
    pump_.channel.send(std::move(x));
    has_exited_ = true;
    pid_ = 0;
  }

  std::filesystem::path folder_;
  std::shared_ptr<const variables> node_;
  step_pump pump_;
  std::atomic<pid_t> pid_ = 0;
  bool has_exited_ = false;

  std::mutex mutex_;
  unique_fd next_socket_;
  unique_fd wake_{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
};

} // namespace

struct step_server::state {
  void accept_all() {
    for (;;)
      if (unique_fd socket{
            accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC)};
          socket)
        serve(std::move(socket));
      else
        std::this_thread::sleep_for(100ms); // Descriptors may become free.
  }

  void serve(unique_fd socket) {
    const timeval timeout{5, 0};
    setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout,
               sizeof(timeout));
    auto name = read_step_name(socket.get());
    if (name.empty())
      return;
    const std::lock_guard guard{mutex};
    if (auto known = parts.find(name); known != parts.end()) {
      if (auto part = known->second.lock())
        part->reconnect(std::move(socket));
      return;
    }
    auto part = std::make_shared<served_part>(folder, environment);
    part->reconnect(std::move(socket));
    if (run_in_own_thread([part] { part->run(); }))
      parts[name] = part;
  }

  bool has_part(bool (*test)(const served_part&)) {
    const std::lock_guard guard{mutex};
    return std::ranges::any_of(parts, [&](auto& x) {
      auto part = x.second.lock();
      return part && test(*part);
    });
  }

  std::filesystem::path folder;
  std::shared_ptr<const variables> environment;
  unique_fd listener;
  std::mutex mutex;

  /// By name. Those that have ended stay, so that none starts twice.
  std::map<std::string, std::weak_ptr<served_part>> parts;
};

result<step_server> step_server::start(const std::filesystem::path& folder,
                                       variables environment) {
  auto listener = COPPICE_TRY(open_step_socket(folder, bind));
  auto x = std::make_shared<state>();
  x->folder = folder;
  x->environment = std::make_shared<variables>(std::move(environment));
  x->listener = std::move(listener);
  // Nobody can connect before `listen`.
  if (chmod((folder / step_socket_name).c_str(), 0600) != 0
      || listen(x->listener.get(), SOMAXCONN) != 0
      || !run_in_own_thread([x] { x->accept_all(); }))
    return error{ec::system_failure,
                 std::string{"cannot serve steps: "} + std::strerror(errno)};
  return step_server{x};
}

void step_server::await_parts() const {
  while (state_->has_part([](auto& x) { return x.is_running(); }))
    std::this_thread::sleep_for(20ms);
  for (auto polls = 0;
       polls < 50 && state_->has_part([](auto&) { return true; }); ++polls)
    std::this_thread::sleep_for(20ms);
}

result<unique_fd> connect_to_step(const std::filesystem::path& folder,
                                  const std::string& name) {
  auto out = open_step_socket(folder, connect);
  if (out && !write_fully(out.value().get(), name + '\n'))
    return error{ec::unreachable, "the wrapper of the job has ended"};
  return out;
}

} // namespace coppice::slurm
