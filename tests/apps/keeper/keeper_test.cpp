// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/keeper.hpp"

#include "apps/launcher/process_tree.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/supervise/restart_backoff.hpp"
#include "tests/apps/keeper/keeper_fixture.hpp"
#include "tests/apps/test_process.hpp"
#include "tests/support/http_socket.hpp"

#include <caf/test/dsl.hpp>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>

#include <filesystem>
#include <fstream>
#include <thread>

using namespace coppice;
using test::launch;
using test::node_function;
using test::until_killed;
using test::until_terminated;
using namespace std::chrono_literals;

CAF_TEST_FIXTURE_SCOPE(keeper_tests, test::keeper_fixture)

CAF_TEST(a node that stops stops its keeper) {
  auto keeper = keep([](auto&) { return 0; });
  CAF_CHECK_EQUAL(keeper->wait(), 0);
  CAF_CHECK_EQUAL(starts().size(), 1u);
}

CAF_TEST(a node that cannot run as configured is not started again) {
  auto keeper = keep([](auto&) { return 2; });
  CAF_CHECK_EQUAL(keeper->wait(), 2);
  CAF_CHECK_EQUAL(starts().size(), 1u);
}

CAF_TEST(a node that has served is not given up for what is in its way) {
  auto keeper = keep([this](const node_environment& x) {
    add_line("ends", std::to_string(x.restarts) + " " + x.last_end);
    if (starts().size() == 1) {
      static_cast<void>(!write(x.ready, "x", 1));
      // The keeper must see that it is ready before it sees its end.
      while (!has_logged("node is ready"))
        std::this_thread::sleep_for(1ms);
      return 70;
    }
    return starts().size() == 2 ? 2 : 0;
  });
  CAF_CHECK_EQUAL(keeper->wait(), 0);
  CAF_CHECK_EQUAL(starts().size(), 3u);
  CAF_CHECK_EQUAL(contents("ends"), "0 \n1 exit code 70; crash 1\n"
                                    "2 exit code 2; crash 2\n");
}

CAF_TEST(a crash starts a new incarnation with a higher number) {
  auto keeper = keep([this](auto&) {
    auto n = starts().size();
    if (n == 1)
      return 1;
    if (n == 2)
      abort();
    return 0;
  });
  CAF_CHECK_EQUAL(keeper->wait(), 0);
  auto xs = starts();
  CAF_REQUIRE_EQUAL(xs.size(), 3u);
  CAF_CHECK_LESS(xs[0].incarnation, xs[1].incarnation);
  CAF_CHECK_LESS(xs[1].incarnation, xs[2].incarnation);
  CAF_CHECK(has_logged("node ended with exit code 1"));
  CAF_CHECK(has_logged("node ended with signal 6 (Aborted)"));
}

CAF_TEST(a planned regeneration does not wait) {
  config.keeper.min_uptime = 0ms;
  config.keeper.backoff_min = 1h;
  config.keeper.backoff_max = 1h;
  auto keeper = keep([this](auto&) { return starts().size() < 4 ? 75 : 0; });
  CAF_CHECK_EQUAL(keeper->wait(), 0);
  CAF_CHECK_EQUAL(starts().size(), 4u);
}

CAF_TEST(a keeper gives up after too many crashes) {
  config.keeper.max_restarts = 2;
  auto keeper = keep([](auto&) { return 70; });
  CAF_CHECK_EQUAL(keeper->wait(), 1);
  CAF_CHECK_EQUAL(starts().size(), 3u);
  CAF_CHECK(has_logged("error [keeper] not restarting the node: exit code 70;"
                       " crash 3 within 600 s is above the limit"));
}

CAF_TEST(a stop is handed to the node) {
  for (auto signal : {SIGTERM, SIGINT, SIGHUP}) {
    auto n = starts().size() + 1;
    auto keeper = keep(until_terminated);
    start_number(n);
    keeper->signal(signal);
    CAF_CHECK_EQUAL(keeper->wait(), 0);
    CAF_CHECK_EQUAL(starts().size(), n);
  }
}

CAF_TEST(what nohup ignores ends no node) {
  prepare = [] {
    for (auto x : {SIGHUP, SIGINT, SIGTERM})
      signal(x, SIG_IGN);
  };
  auto keeper = keep(until_terminated);
  start_number(1);
  for (auto x : {SIGHUP, SIGINT, SIGTERM})
    keeper->signal(x);
  CAF_CHECK_EQUAL(keeper->wait(), 0);
  CAF_CHECK(has_logged("stopping the node: signal 15"));
}

CAF_TEST(clients wait for the next incarnation and for none after a stop) {
  http = unique_fd{socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  CAF_REQUIRE_EQUAL(listen(http.get(), 16), 0);
  sockaddr_in where{};
  socklen_t size = sizeof(where);
  getsockname(http.get(), reinterpret_cast<sockaddr*>(&where), &size);
  auto port = ntohs(where.sin_port);
  config.keeper.stop_timeout = 1h;
  auto keeper = keep([this](const node_environment& x) {
    if (starts().size() == 1)
      return int{node_exit::regenerate};
    auto client = accept(x.http, nullptr, nullptr);
    std::string text = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello";
    static_cast<void>(!write(client, text.data(), text.size()));
    close(client);
    close(x.http);
    auto code = until_terminated(x);
    // Waits until the test has seen that nobody listens during the stop.
    while (!std::filesystem::exists(path("seen")))
      std::this_thread::sleep_for(1ms);
    return code;
  });
  test::http_socket client{port};
  CAF_CHECK(client.connected());
  CAF_CHECK_EQUAL(client.read().body, "hello");
  start_number(1);
  keeper->signal(SIGTERM);
  CAF_CHECK(
    test::eventually([&] { return !test::http_socket{port}.connected(); }));
  add_line("seen", "yes");
  CAF_CHECK_EQUAL(keeper->wait(), 0);
}

CAF_TEST(a node that does not stop is killed) {
  config.keeper.stop_timeout = 50ms;
  auto keeper = keep([](const node_environment& x) {
    signal(SIGTERM, SIG_IGN);
    return until_killed(x);
  });
  auto node = start_number(1);
  keeper->signal(SIGTERM);
  CAF_CHECK_EQUAL(keeper->wait(), 1);
  CAF_CHECK(!test::is_alive(node));
  CAF_CHECK(has_logged("killing the node: it does not stop"));
}

CAF_TEST(a stop ends the pause before a restart) {
  config.keeper.backoff_min = 1h;
  config.keeper.backoff_max = 1h;
  auto keeper = keep([](auto&) { return 1; });
  CAF_REQUIRE(
    test::eventually([&] { return has_logged("the node in 3600000"); }));
  keeper->signal(SIGTERM);
  CAF_CHECK_EQUAL(keeper->wait(), 0);
  CAF_CHECK_EQUAL(starts().size(), 1u);
}

CAF_TEST(the next incarnation starts when nothing of the last one lives) {
  auto keeper = keep([this](const node_environment& x) {
    report_stubborn();
    if (starts().size() == 1)
      launch_stubborn(x);
    return until_terminated(x);
  });
  auto node = start_number(1);
  stubborn();
  kill(node, SIGKILL);
  start_number(2);
  CAF_CHECK_EQUAL(contents("report"), "dead\ndead\ndead\n");
  keeper->signal(SIGTERM);
  CAF_CHECK_EQUAL(keeper->wait(), 0);
}

CAF_TEST(the next incarnation is clean also after the launcher died) {
  auto keeper = keep([this](const node_environment& x) {
    report_stubborn();
    if (starts().size() == 1)
      launch_stubborn(x);
    return until_terminated(x);
  });
  auto node = start_number(1);
  stubborn();
  for (auto pid : children_of(keeper->pid())) {
    if (pid != node)
      kill(pid, SIGKILL);
  }
  start_number(2);
  CAF_CHECK(!test::is_alive(node));
  CAF_CHECK_EQUAL(contents("report"), "dead\ndead\ndead\n");
  CAF_CHECK(has_logged("killing the node: it cannot run without a launcher"));
  keeper->signal(SIGTERM);
  CAF_CHECK_EQUAL(keeper->wait(), 0);
}

CAF_TEST(a command outlives its node until the third quick crash) {
  config.keeper.min_uptime = 1h;
  auto keeper = keep([this](const node_environment& x) {
    report_stubborn();
    if (starts().size() == 1)
      launch(x, folder.path(), "exec sh member.sh", "a note");
    return until_terminated(x);
  });
  test::pid_in(path("member"));
  for (size_t i = 1; i <= 3; ++i)
    kill(start_number(i), SIGKILL);
  start_number(4);
  CAF_CHECK_EQUAL(contents("report"), "alive\nalive\ndead\n");
  CAF_CHECK(has_logged("may be the cause of the crashes"));
  keeper->signal(SIGTERM);
  CAF_CHECK_EQUAL(keeper->wait(), 0);
}

CAF_TEST(a launcher that dies during a refused upgrade is noticed) {
  hand_over = [](const keeper_estate& x) {
    if (x.launcher > 0)
      kill(x.launcher, SIGKILL);
    siginfo_t info{};
    waitid(P_PID, static_cast<id_t>(x.launcher), &info, WEXITED | WNOWAIT);
    return error{ec::invalid_argument, "it is refused"};
  };
  auto keeper = keep([this](const node_environment& x) {
    if (starts().size() > 1)
      return 0;
    launch(x, folder.path(), "exec sh member.sh", "a note");
    test::pid_in(path("member"));
    return int{node_exit::regenerate};
  });
  CAF_CHECK_EQUAL(keeper->wait(), 0);
  CAF_CHECK(has_logged("launcher ended with signal 9"));
}

CAF_TEST(with the keeper everything dies and then the folder is free) {
  node_function node = [this](const node_environment& x) {
    report_stubborn();
    if (starts().size() == 1)
      launch_stubborn(x);
    return until_terminated(x);
  };
  auto first = keep(node);
  auto pid = start_number(1);
  auto commands = stubborn();
  first->signal(SIGKILL);
  // Starts at once, so it has to wait until nothing of the first one is left.
  auto second = keep(node);
  start_number(2);
  CAF_CHECK_EQUAL(contents("report"), "dead\ndead\ndead\n");
  commands.push_back(pid);
  for (auto x : commands)
    CAF_CHECK(!test::is_alive(x));
  second->signal(SIGTERM);
  CAF_CHECK_EQUAL(second->wait(), 0);
}

CAF_TEST(keeper and node can be killed again and again) {
  config.keeper.max_restarts = 1000;
  node_function node = [this](const node_environment& x) {
    report_stubborn();
    for (auto name : {"member", "daemon", "hidden"})
      unlink(path(name).c_str());
    launch_stubborn(x);
    return until_terminated(x);
  };
  auto keeper = keep(node);
  for (size_t i = 1; i <= 10; ++i) {
    auto pid = start_number(i);
    stubborn();
    if (i % 2 == 0)
      keeper->signal(SIGKILL);
    kill(pid, SIGKILL);
    if (i % 2 == 0)
      keeper = keep(node);
  }
  start_number(11);
  CAF_CHECK_EQUAL(contents("report").find("alive"), std::string::npos);
  keeper->signal(SIGTERM);
  CAF_CHECK_EQUAL(keeper->wait(), 0);
}

CAF_TEST(a second keeper on the same folder is refused at once) {
  auto first = keep(until_terminated);
  start_number(1);
  auto second = keep(until_terminated, "second");
  CAF_CHECK_EQUAL(second->wait(), 2);
  CAF_CHECK_EQUAL(contents("second"), "coppice node: n1.conf:7: data.dir: '"
                                        + config.data.dir.string()
                                        + "' is in use by the node of process "
                                        + std::to_string(first->pid())
                                        + "; stop it, or choose another "
                                          "folder\n");
  CAF_CHECK_EQUAL(starts().size(), 1u);
  first->signal(SIGTERM);
  CAF_CHECK_EQUAL(first->wait(), 0);
}

CAF_TEST(a folder of a newer version is refused) {
  std::filesystem::create_directories(config.data.dir);
  std::ofstream{config.data.dir / "VERSION"} << "999\n";
  auto keeper = keep(until_terminated);
  CAF_CHECK_EQUAL(keeper->wait(), 2);
  CAF_CHECK(has_logged("n1.conf:7: data.dir: '" + config.data.dir.string()
                       + "' was written by a newer version"));
  CAF_CHECK(!std::filesystem::exists(config.data.dir / "keeper.lock"));
  CAF_CHECK_EQUAL(starts().size(), 0u);
}

CAF_TEST(a node has its own name and group and default signals) {
  auto keeper = keep([this](const node_environment& x) {
    std::ifstream in{"/proc/self/status"};
    for (std::string line; std::getline(in, line);) {
      if (line.starts_with("Name:") || line.starts_with("SigBlk:")
          || line.starts_with("SigIgn:"))
        add_line("status", line.substr(line.find('\t') + 1));
    }
    add_line("status", getpgrp() == getpid() ? "own group" : "other group");
    add_line("status", x.keeper == getppid() ? "its keeper" : "a stranger");
    return 0;
  });
  CAF_CHECK_EQUAL(keeper->wait(), 0);
  CAF_CHECK_EQUAL(contents("status"), "coppice-node\n0000000000000000\n"
                                      "0000000000000000\nown group\n"
                                      "its keeper\n");
}

CAF_TEST(the service manager is told) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  auto name = path("notify");
  name.copy(address.sun_path, sizeof(address.sun_path) - 1);
  unique_fd manager{socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  CAF_REQUIRE_EQUAL(
    bind(manager.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)),
    0);
  auto next = [&] {
    pollfd fd{manager.get(), POLLIN, 0};
    char buffer[64];
    auto ms = std::chrono::milliseconds{test::patience}.count();
    if (poll(&fd, 1, static_cast<int>(ms)) != 1)
      return std::string{"nothing"};
    auto n = recv(manager.get(), buffer, sizeof(buffer), 0);
    return std::string(buffer, static_cast<size_t>(n));
  };
  setenv("NOTIFY_SOCKET", name.c_str(), 1);
  auto keeper = keep(until_terminated);
  unsetenv("NOTIFY_SOCKET");
  CAF_CHECK_EQUAL(next(), "READY=1");
  keeper->signal(SIGTERM);
  CAF_CHECK_EQUAL(next(), "STOPPING=1");
  CAF_CHECK_EQUAL(keeper->wait(), 0);
}

CAF_TEST_FIXTURE_SCOPE_END()
