// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/init_process.hpp"

#include "apps/keeper/keeper_notify.hpp"
#include "apps/launcher/process_tree.hpp"
#include "runtime/os/unique_fd.hpp"
#include "tests/apps/test_process.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/dsl.hpp>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cstdlib>
#include <cstring>
#include <fstream>
#include <memory>
#include <string>

using namespace coppice;

namespace {

struct fixture {
  /// Runs *inner* beside another child, as after `sidecar & exec`.
  std::unique_ptr<test::child_process>
  beside_others(const std::function<int()>& inner) {
    unlink(file("sidecar").c_str());
    return std::make_unique<test::child_process>([this, inner] {
      if (fork() == 0) {
        std::ofstream{file("sidecar")} << getpid() << std::endl;
        for (;;)
          pause();
      }
      return run_below_init(inner);
    });
  }

  std::string file(const std::string& name) const {
    return (folder.path() / name).string();
  }

  test::temp_folder folder;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(init_process_tests, fixture)

CAF_TEST(a process without children stays the same) {
  test::child_process x{[] {
    auto before = getpid();
    return run_below_init([=] { return getpid() == before ? 7 : 1; });
  }};
  CAF_CHECK_EQUAL(x.wait(), 7);
}

CAF_TEST(children of others are let alone) {
  auto x = beside_others([] { return children_of(getpid()).empty() ? 7 : 1; });
  CAF_CHECK_EQUAL(x->wait(), 7);
  auto sidecar = test::pid_in(file("sidecar"));
  CAF_CHECK(test::is_alive(sidecar));
  kill(sidecar, SIGKILL);
}

CAF_TEST(signals and ends are passed on) {
  auto inner = [this] {
    sigset_t term;
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    sigprocmask(SIG_BLOCK, &term, nullptr);
    std::ofstream{file("inner")} << getpid() << std::endl;
    auto number = 0;
    sigwait(&term, &number);
    return 5;
  };
  for (auto dies : {false, true}) {
    unlink(file("inner").c_str());
    auto x = beside_others(inner);
    auto pid = test::pid_in(file("inner"));
    kill(dies ? pid : x->pid(), dies ? SIGKILL : SIGTERM);
    CAF_CHECK_EQUAL(x->wait(), dies ? 128 + SIGKILL : 5);
    kill(test::pid_in(file("sidecar")), SIGKILL);
  }
  // Whoever started it can only kill the outer process.
  unlink(file("inner").c_str());
  auto x = beside_others(inner);
  auto pid = test::pid_in(file("inner"));
  x->signal(SIGKILL);
  CAF_CHECK(test::eventually([&] { return !test::is_alive(pid); }));
  kill(test::pid_in(file("sidecar")), SIGKILL);
}

CAF_TEST(the service manager hears the process that it has started) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  auto name = file("notify");
  name.copy(address.sun_path, sizeof(address.sun_path) - 1);
  unique_fd manager{socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  auto on = 1;
  setsockopt(manager.get(), SOL_SOCKET, SO_PASSCRED, &on, sizeof(on));
  CAF_REQUIRE_EQUAL(
    bind(manager.get(), reinterpret_cast<sockaddr*>(&address), sizeof(address)),
    0);
  setenv("NOTIFY_SOCKET", name.c_str(), 1);
  auto x = beside_others([] {
    notify_service_manager("READY=1");
    return 0;
  });
  unsetenv("NOTIFY_SOCKET");
  CAF_CHECK_EQUAL(x->wait(), 0);
  char text[64] = {};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(ucred))] = {};
  iovec part{text, sizeof(text) - 1};
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof(control);
  CAF_REQUIRE(recvmsg(manager.get(), &message, MSG_DONTWAIT) > 0);
  CAF_CHECK_EQUAL(std::string{text}, "READY=1");
  auto* header = CMSG_FIRSTHDR(&message);
  CAF_REQUIRE(header != nullptr);
  ucred sender{};
  std::memcpy(&sender, CMSG_DATA(header), sizeof(sender));
  CAF_CHECK_EQUAL(sender.pid, x->pid());
  kill(test::pid_in(file("sidecar")), SIGKILL);
}

CAF_TEST_FIXTURE_SCOPE_END()
