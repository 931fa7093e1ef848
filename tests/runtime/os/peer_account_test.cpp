// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/peer_account.hpp"

#include "runtime/os/endpoints.hpp"

#include <caf/test/unit_test.hpp>

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

using namespace coppice;

namespace {

/// Only root can give sockets to other accounts.
uid_t account_or_own(uid_t x) {
  return ::geteuid() == 0 ? x : ::geteuid();
}

const uid_t server_uid = account_or_own(4'001);
const uid_t client_uid = account_or_own(4'002);

unique_fd owned_by(uid_t uid, int fd) {
  CAF_REQUIRE(::fchown(fd, uid, static_cast<gid_t>(-1)) == 0);
  return unique_fd{fd};
}

/// A connection that has not been accepted yet.
struct waiting_connection {
  waiting_connection(const char* listens_on, const char* dials) {
    auto at = resolve_host(listens_on, 0).value().front();
    listener
      = owned_by(server_uid, ::socket(at.address.ss_family, SOCK_STREAM, 0));
    sockaddr_in6 bound{};
    socklen_t size = sizeof(bound);
    CAF_REQUIRE(::bind(listener.get(), at.get(), at.size) == 0
                && ::listen(listener.get(), 1) == 0
                && ::getsockname(listener.get(),
                                 reinterpret_cast<sockaddr*>(&bound), &size)
                     == 0);
    auto to = resolve_host(dials, ntohs(bound.sin6_port)).value().front();
    client
      = owned_by(client_uid, ::socket(to.address.ss_family, SOCK_STREAM, 0));
    CAF_REQUIRE(::connect(client.get(), to.get(), to.size) == 0);
  }

  unique_fd accept() const {
    return owned_by(server_uid, ::accept(listener.get(), nullptr, nullptr));
  }

  unique_fd listener;
  unique_fd client;
};

/// Makes `socket` fail in this thread, as qemu-user does for sock_diag.
bool refuse_new_sockets() {
  std::array<sock_filter, 4> rules{{
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 1),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPROTONOSUPPORT),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  }};
  const sock_fprog filter{rules.size(), rules.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0
         && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

/// Also checks that the answer is the same without sock_diag.
std::optional<uid_t> seen_from(const unique_fd& fd, socket_origin origin) {
  auto look = [&] {
    auto x = peer_account(fd.get(), origin);
    return x ? std::optional{x.value()} : std::nullopt;
  };
  auto out = look();
  auto is_same = false;
  std::thread{[&] { is_same = refuse_new_sockets() && look() == out; }}.join();
  CAF_CHECK(is_same);
  return out;
}

void await_hangup(const unique_fd& fd) {
  pollfd x{fd.get(), POLLRDHUP, 0};
  CAF_REQUIRE(::poll(&x, 1, 60'000) == 1);
}

bool has_ipv6() {
  auto at = resolve_host("::1", 0).value().front();
  const unique_fd fd{::socket(AF_INET6, SOCK_STREAM, 0)};
  return ::bind(fd.get(), at.get(), at.size) == 0;
}

using enum socket_origin;

} // namespace

CAF_TEST(each end finds the other on every form of loopback) {
  std::vector<std::pair<const char*, const char*>> places{
    {"127.0.0.1", "127.0.0.1"},
    {"127.0.0.2", "127.0.0.2"},
    {"0.0.0.0", "127.0.0.1"}};
  if (has_ipv6())
    places.insert(places.end(), {{"::1", "::1"},
                                 {"::", "::1"},
                                 {"::ffff:127.0.0.1", "127.0.0.1"},
                                 {"127.0.0.1", "::ffff:127.0.0.1"}});
  for (auto [listens_on, dials] : places) {
    CAF_MESSAGE(dials << " to " << listens_on);
    waiting_connection x{listens_on, dials};
    CAF_CHECK(seen_from(x.client, dialled) == server_uid);
    auto server = x.accept();
    x.listener = {};
    CAF_CHECK(seen_from(x.client, dialled) == server_uid);
    CAF_CHECK(seen_from(server, accepted) == client_uid);
    CAF_CHECK(check_dialled_account(x.client.get()).has_value()
              == (server_uid == ::geteuid()));
  }
}

CAF_TEST(a client that has only finished sending keeps its account) {
  const waiting_connection x{"127.0.0.1", "127.0.0.1"};
  auto server = x.accept();
  ::shutdown(x.client.get(), SHUT_WR);
  await_hangup(server);
  CAF_CHECK(seen_from(server, accepted) == client_uid);
}

CAF_TEST(an end that was closed or reset has no account) {
  for (auto resets : {0, 1})
    for (auto origin : {accepted, dialled}) {
      waiting_connection x{"127.0.0.1", "127.0.0.1"};
      auto server = x.accept();
      auto& stays = origin == accepted ? server : x.client;
      auto& leaves = origin == accepted ? x.client : server;
      const linger how{resets, 0};
      ::setsockopt(leaves.get(), SOL_SOCKET, SO_LINGER, &how, sizeof(how));
      leaves = {};
      await_hangup(stays);
      CAF_CHECK(!seen_from(stays, origin));
    }
}
