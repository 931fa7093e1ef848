// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/crash_report.hpp"

#include "runtime/text/utf8.hpp"

#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr size_t signal_stack_bytes = size_t{64} << 10;

constexpr size_t max_exit_cause_bytes = 1'000;

int crash_fd = -1;

/// A child that users' code has forked must not report for the node.
pid_t reporting_process = 0;

std::atomic_flag has_crashed;

thread_local const std::string* current_report = nullptr;

/// Returns only in the first thread that calls it, which must end the process.
/// @param x Null if the culprit is unknown.
void write_crash_report(const std::string* x) {
  while (has_crashed.test_and_set())
    ::pause();
  if (x != nullptr)
    std::ignore = ::write(crash_fd, x->data(), x->size());
}

void on_fatal_signal(int number, siginfo_t* info, void*) {
  auto is_from_outside = info->si_code <= 0 && info->si_pid != ::getpid();
  if (::getpid() == reporting_process)
    write_crash_report(is_from_outside ? nullptr : current_report);
  std::signal(number, SIG_DFL);
  std::raise(number);
}

/// What a thread needs to report a stack overflow, and a call of `exit`.
class reporting_thread {
public:
  reporting_thread() {
    const stack_t own{stack_.get(), 0, signal_stack_bytes};
    ::sigaltstack(&own, &previous_);
  }

  reporting_thread(const reporting_thread&) = delete;

  reporting_thread& operator=(const reporting_thread&) = delete;

  /// `exit` calls this before it destroys anything that other threads use.
  ~reporting_thread() {
    if (current_report != nullptr && ::getpid() == reporting_process) {
      write_crash_report(current_report);
      std::_Exit(EXIT_FAILURE);
    }
    ::sigaltstack(&previous_, nullptr);
  }

private:
  std::unique_ptr<char[]> stack_
    = std::make_unique_for_overwrite<char[]>(signal_stack_bytes);

  stack_t previous_{};
};

} // namespace

user_call::user_call(const proto::CodeFault& culprit) {
  if (crash_fd < 0)
    return;
  thread_local const reporting_thread prepared;
  report_ = culprit.SerializeAsString();
  outer_ = std::exchange(current_report, &report_);
}

user_call::~user_call() {
  current_report = outer_;
}

void report_crashes_to(int fd) {
  crash_fd = fd;
  reporting_process = ::getpid();
  struct sigaction action{};
  action.sa_sigaction = on_fatal_signal;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  sigfillset(&action.sa_mask);
  for (auto number : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGTRAP}) {
    struct sigaction before{};
    if (::sigaction(number, nullptr, &before) == 0
        && before.sa_handler == SIG_DFL)
      ::sigaction(number, &action, nullptr);
  }
}

void report_exit(const std::string& why) {
  proto::CodeFault x;
  x.set_cause(clean_utf8(why, max_exit_cause_bytes));
  auto report = x.SerializeAsString();
  write_crash_report(&report);
}

} // namespace coppice
