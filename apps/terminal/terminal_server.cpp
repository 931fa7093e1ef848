// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/child_processes.hpp"
#include "apps/terminal/terminal_command.hpp"
#include "apps/terminal/terminal_socket.hpp"
#include "runtime/attach/attach_rules.hpp"
#include "runtime/text/duration.hpp"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <termios.h>

#include <array>
#include <csignal>
#include <cstring>
#include <iostream>

namespace coppice {

namespace {

/// How much of the latest output a client gets when it joins.
constexpr size_t terminal_history_bytes = size_t{64} << 10;

/// Time from the hangup to SIGKILL.
constexpr std::chrono::seconds hangup_grace{10};

/// The exit status if the command has not started, as in shells.
constexpr int not_started_in_terminal = 127;

class terminal_server {
public:
  terminal_server(const std::string& folder, std::chrono::seconds timeout,
                  std::vector<std::string> command)
    : address_(folder),
      timeout_(timeout),
      command_(std::move(command)) {}

  int run() {
    if (!open()) {
      std::cerr << "coppice: cannot open a terminal: " << std::strerror(errno)
                << '\n';
      return not_started_in_terminal;
    }
    while (!status_ || (client_ && clock::now() < deadline_)) {
      turn();
      if (!status_ && !client_ && clock::now() >= deadline_)
        time_out();
    }
    address_.remove();
    return *status_;
  }

private:
  using clock = std::chrono::steady_clock;
  using tag = terminal_socket::tag;

  bool open() {
    slurm::block_signals();
    sigset_t all;
    sigfillset(&all);
    signals_ = unique_fd{::signalfd(-1, &all, SFD_CLOEXEC)};
    master_
      = unique_fd{::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC | O_NONBLOCK)};
    if (!signals_ || !master_ || ::unlockpt(master_.get()) != 0)
      return false;
    slave_ = unique_fd{
      ::ioctl(master_.get(), TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC)};
    termios mode{};
    ::tcgetattr(slave_.get(), &mode);
    mode.c_iflag |= IUTF8;
    ::tcsetattr(slave_.get(), TCSANOW, &mode);
    listener_ = address_.open(::bind);
    return slave_ && listener_ && ::listen(listener_.get(), 4) == 0;
  }

  void turn() {
    auto wish = [](bool reads, bool writes) {
      return static_cast<short>((reads ? POLLIN : 0) | (writes ? POLLOUT : 0));
    };
    auto must_send = !output_.empty() || (status_ && !has_sent_end_);
    std::array fds{
      pollfd{signals_.get(), POLLIN, 0}, pollfd{listener_.get(), POLLIN, 0},
      pollfd{master_.get(), wish(output_.empty(), !input_.empty()), 0},
      pollfd{client_.get(), wish(input_.empty(), must_send), 0}};
    ::poll(fds.data(), fds.size(), 1'000);
    if ((fds[2].revents & POLLIN) != 0)
      read_output();
    if ((fds[2].revents & POLLOUT) != 0)
      write_input();
    if ((fds[3].revents & POLLOUT) != 0)
      send_output();
    if ((fds[3].revents & ~POLLOUT) != 0)
      receive();
    if (fds[1].revents != 0)
      accept();
    if (fds[0].revents != 0)
      take_signal();
  }

  /// @returns Whether there was any.
  bool read_output() {
    auto bytes = terminal_socket::read_some(master_.get());
    history_ += bytes;
    if (history_.size() > 2 * terminal_history_bytes) {
      auto cut = history_.size() - terminal_history_bytes;
      history_.erase(0, std::min(history_.find('\n', cut), cut + 1'000) + 1);
    }
    if (client_)
      output_ += bytes;
    return !bytes.empty();
  }

  void write_input() {
    if (auto n = ::write(master_.get(), input_.data(), input_.size()); n > 0)
      input_.erase(0, static_cast<size_t>(n));
  }

  void send_output() {
    auto part = output_.substr(0, terminal_socket::max_data_bytes);
    if (part.empty())
      has_sent_end_ = terminal_socket::send(client_, tag::ended);
    else if (terminal_socket::send(client_, tag::data, part))
      output_.erase(0, part.size());
  }

  void receive() {
    auto x = terminal_socket::receive(client_);
    if (!x) {
      client_.reset();
      output_.clear();
      if (master_)
        deadline_ = clock::now() + timeout_;
    } else if (x->what == tag::data && master_) {
      input_ += x->data;
    } else if (x->what == tag::window && x->data.size() == sizeof(winsize)) {
      ::ioctl(master_.get(), TIOCSWINSZ, x->data.data());
      if (child_ == 0 && !status_)
        start();
    }
  }

  /// The latest client has the terminal: the earlier one may be cut off.
  void accept() {
    terminal_socket::send(client_, tag::taken);
    client_ = unique_fd{::accept4(listener_.get(), nullptr, nullptr,
                                  SOCK_CLOEXEC | SOCK_NONBLOCK)};
    output_ = client_ ? history_ : "";
    has_sent_end_ = false;
  }

  void start() {
    child_ = ::fork();
    if (child_ < 0) {
      std::cerr << "coppice: cannot create a process: " << std::strerror(errno)
                << '\n';
      end(not_started_in_terminal);
    }
    if (child_ != 0)
      return;
    ::setsid();
    ::ioctl(slave_.get(), TIOCSCTTY, 0);
    for (auto fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
      ::dup2(slave_.get(), fd);
    sigset_t none;
    sigemptyset(&none);
    ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
    auto why = slurm::exec_program(command_, {});
    std::cerr << "coppice: " << why.message << '\n';
    ::_exit(not_started_in_terminal);
  }

  void take_signal() {
    signalfd_siginfo info{};
    if (::read(signals_.get(), &info, sizeof(info)) <= 0 || status_)
      return;
    auto number = static_cast<int>(info.ssi_signo);
    if (number == SIGTERM)
      return hang_up();
    if (child_ > 0 && number != SIGCHLD)
      ::kill(child_, number);
    if (auto status = 0;
        child_ > 0 && ::waitpid(child_, &status, WNOHANG) == child_)
      end(slurm::exit_code_of(status));
  }

  void time_out() {
    if (!master_) {
      ::kill(child_, SIGKILL);
      return;
    }
    std::cerr << "coppice: nobody has been in the terminal for "
              << format_duration(timeout_) << '\n';
    hang_up();
  }

  void hang_up() {
    is_hung_up_ = true;
    input_.clear();
    master_.reset();
    deadline_ = clock::now() + hangup_grace;
    if (child_ == 0)
      end(128 + SIGHUP);
  }

  /// Keeps the last output for the client. A process in the background may
  /// write for ever.
  void end(int status) {
    for (auto reads = 0; reads < 64 && read_output(); ++reads)
      continue;
    input_.clear();
    master_.reset();
    status_ = is_hung_up_ ? 128 + SIGHUP : status;
    deadline_ = clock::now() + session_timeout;
  }

  terminal_socket::address address_;
  std::chrono::seconds timeout_;
  std::vector<std::string> command_;
  unique_fd signals_;
  unique_fd listener_;
  unique_fd client_;
  /// Is closed by a hangup, and when the command has ended.
  unique_fd master_;
  /// Stays open, so that *master_* does not end before the command.
  unique_fd slave_;
  pid_t child_ = 0;
  std::optional<int> status_;
  /// Without a client: when to hang up, or then to kill the command. With a
  /// *status_*: when to stop waiting for the client.
  clock::time_point deadline_ = clock::now() + timeout_;
  bool is_hung_up_ = false;
  bool has_sent_end_ = false;
  /// Bytes on their way to the command, and to the client.
  std::string input_;
  std::string output_;
  std::string history_;
};

} // namespace

int serve_terminal(const std::string& folder, std::chrono::seconds timeout,
                   std::vector<std::string> command) {
  return terminal_server{folder, timeout, std::move(command)}.run();
}

} // namespace coppice
