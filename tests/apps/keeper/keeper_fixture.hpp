// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/keeper/keeper.hpp"
#include "proto/launcher.pb.h"
#include "runtime/os/frame.hpp"
#include "runtime/os/unique_fd.hpp"
#include "tests/apps/test_process.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <fstream>
#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

namespace coppice::test {

using node_function = std::function<int(const node_environment&)>;

// -- what runs in the node ----------------------------------------------------

/// Waits for SIGTERM and returns 0.
inline int until_terminated(const node_environment& x) {
  sigset_t term;
  sigemptyset(&term);
  sigaddset(&term, SIGTERM);
  sigprocmask(SIG_BLOCK, &term, nullptr);
  static_cast<void>(!write(x.ready, "x", 1));
  auto number = 0;
  sigwait(&term, &number);
  return 0;
}

/// Sleeps until the process is killed.
inline int until_killed(const node_environment& x) {
  static_cast<void>(!write(x.ready, "x", 1));
  for (;;)
    pause();
}

/// Makes the launcher start *script* in *folder*.
inline void launch(const node_environment& x, const std::string& folder,
                   const std::string& script, const std::string& note = "") {
  proto::LaunchRequest request;
  auto& command = *request.mutable_start();
  command.set_id(1);
  command.set_note(note);
  for (auto arg : {"/bin/sh", "-c", script.c_str()})
    command.add_argv(arg);
  command.set_working_folder(folder);
  std::string frame;
  static_cast<void>(append_frame(frame, request));
  static_cast<void>(!write(x.launcher, frame.data(), frame.size()));
}

// -- what the tests share -----------------------------------------------------

struct keeper_fixture {
  keeper_fixture() {
    config.node.id = "n1";
    config.data.dir = folder.path() / "data";
    config.origins["data.dir"] = "n1.conf:7: data.dir";
    config.keeper.backoff_min = std::chrono::milliseconds{1};
    config.keeper.backoff_max = std::chrono::milliseconds{10};
    for (auto name : {"member", "daemon", "hidden"})
      std::ofstream{path(std::string{name} + ".sh")}
        << "trap '' TERM HUP INT\necho $$ > " << name
        << "\nwhile :; do sleep 1; done\n";
  }

  /// Starts a keeper in its own process, which logs to the file *log*.
  std::unique_ptr<child_process> keep(const node_function& node,
                                      const std::string& log = "log") {
    auto child = std::make_unique<child_process>([this, &node, &log] {
      auto fd = open(path(log).c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
      dup2(fd, STDERR_FILENO);
      prepare();
      keeper_start start;
      start.http = std::move(http);
      start.hand_over = hand_over;
      start.next_adopts = [] { return true; };
      return run_keeper(config, std::move(start),
                        [&](const node_environment& x) {
                          add_line("starts", std::to_string(x.incarnation) + " "
                                               + std::to_string(getpid()));
                          return node(x);
                        });
    });
    // The forked keeper owns the socket, so close the copy in this process.
    http.reset();
    return child;
  }

  /// Starts three scripts that ignore SIGTERM, as one command of the node *x*.
  /// One stays in the command's process group, one starts its own session, and
  /// one also clears its environment.
  void launch_stubborn(const node_environment& x) const {
    launch(x, folder.path(),
           "sh member.sh & (setsid sh daemon.sh &); (setsid env -i sh"
           " hidden.sh &); while :; do sleep 1; done");
  }

  /// Writes "alive" or "dead" for each stubborn script that has run.
  void report_stubborn() const {
    for (auto name : {"member", "daemon", "hidden"}) {
      std::ifstream in{path(name)};
      if (pid_t pid = 0; in >> pid)
        add_line("report", is_alive(pid) ? "alive" : "dead");
    }
  }

  /// Waits until all stubborn scripts run and returns their pids.
  std::vector<pid_t> stubborn() const {
    std::vector<pid_t> result;
    for (auto name : {"member", "daemon", "hidden"})
      result.push_back(pid_in(path(name)));
    return result;
  }

  std::string path(const std::string& name) const {
    return (folder.path() / name).string();
  }

  void add_line(const std::string& file, const std::string& line) const {
    std::ofstream{path(file), std::ios::app} << line << std::endl;
  }

  std::string contents(const std::string& file) const {
    std::ifstream in{path(file)};
    std::ostringstream out;
    out << in.rdbuf();
    return out.str();
  }

  bool has_logged(const std::string& text, const std::string& log = "log") {
    return contents(log).find(text) != std::string::npos;
  }

  struct node_start {
    uint64_t incarnation;
    pid_t pid;
  };

  /// Returns each start of the node process so far.
  std::vector<node_start> starts() const {
    std::vector<node_start> result;
    std::istringstream in{contents("starts")};
    for (node_start x{}; in >> x.incarnation >> x.pid;)
      result.push_back(x);
    return result;
  }

  /// Waits until the node is ready for the *n*-th time, and returns its pid.
  pid_t start_number(size_t n) {
    auto text = "node is ready";
    CAF_REQUIRE(eventually([&] {
      size_t count = 0;
      auto log = contents("log");
      for (auto i = log.find(text); i != std::string::npos;
           i = log.find(text, i + 1))
        ++count;
      return count >= n && starts().size() >= n;
    }));
    return starts()[n - 1].pid;
  }

  temp_folder folder;
  /// A hook that the next keeper process calls before `run_keeper`.
  std::function<void()> prepare = [] {};
  /// The function that execs a new keeper binary; see
  /// `keeper_start::hand_over`.
  std::function<error(keeper_estate)> hand_over;
  node_config config;
  /// Listening socket that the next keeper gets for its node's gateway.
  unique_fd http;
};

} // namespace coppice::test
