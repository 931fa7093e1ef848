// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/keeper_launcher.hpp"

#include "runtime/os/files.hpp"
#include "tests/apps/test_process.hpp"
#include "tests/support/skip.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

/// Runs until it is killed, or its parent ends.
int idle() {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  for (;;)
    pause();
}

struct fixture {
  /// Redirects this process's log to a file, and returns a `keeper_launcher`
  /// without a launcher process. Call this only in a forked process, because
  /// `keeper_launcher::end` kills all child processes.
  keeper_launcher become_keeper() {
    auto log = open(file("log").c_str(), O_WRONLY | O_CREAT, 0600);
    dup2(log, STDERR_FILENO);
    auto wait = [this](std::chrono::steady_clock::time_point deadline) {
      ++waits;
      std::this_thread::sleep_until(deadline);
      return false;
    };
    return {-1, {}, wait, {.warning = 10ms, .killed = 50ms}};
  }

  std::string file(const std::string& name) const {
    return folder.path() / name;
  }

  bool has_logged(const std::string& text) const {
    auto log = read_file(file("log"));
    return log && log.value().find(text) != std::string::npos;
  }

  test::temp_folder folder;
  int waits = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(keeper_launcher_tests, fixture)

CAF_TEST(a killed process that does not end is waited for only once) {
  test::child_process keeper{[this] {
    auto launcher = become_keeper();
    test::child_process command{idle};
    std::ofstream{file("command")} << command.pid() << '\n';
    test::eventually([&] { return std::filesystem::exists(file("traced")); });
    launcher.end();
    waits = 0;
    launcher.end();
    // Skip the destructor of `command`, which would wait for the process.
    _exit(waits == 0 ? 0 : 1);
    return 1;
  }};
  // Tracing the command keeps it from disappearing when it is killed: a parent
  // cannot reap a traced child until the tracer has waited for it.
  auto command = test::pid_in(file("command"));
  auto is_traced = ptrace(PTRACE_SEIZE, command, nullptr, nullptr) == 0;
  std::ofstream{file("traced")} << '\n';
  CAF_CHECK_EQUAL(keeper.wait(), 0);
  if (!is_traced)
    return test::skip_part("this machine does not allow ptrace");
  CAF_CHECK(has_logged("warn [keeper] waiting for process"));
  CAF_CHECK(has_logged("error [keeper] no longer waiting for process "
                       + std::to_string(command)));
  waitpid(command, nullptr, 0);
}

CAF_TEST(the wait for children that cannot be listed ends) {
  test::child_process keeper{[this] {
    auto launcher = become_keeper();
    test::child_process command{idle};
    // Without descriptors, nothing in /proc can be read.
    rlimit limit{};
    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = 0;
    setrlimit(RLIMIT_NOFILE, &limit);
    launcher.end();
    return 0;
  }};
  CAF_CHECK_EQUAL(keeper.wait(), 0);
  CAF_CHECK(has_logged("no longer waiting for processes that are not visible"));
}

CAF_TEST_FIXTURE_SCOPE_END()
