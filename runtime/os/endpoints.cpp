// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/endpoints.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/own_thread.hpp"

#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <future>
#include <memory>
#include <utility>

namespace coppice {

namespace {

constexpr auto next_address_after = std::chrono::milliseconds{150};

endpoint to_endpoint(const sockaddr* x) {
  endpoint out;
  out.size
    = x->sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  std::memcpy(&out.address, x, out.size);
  return out;
}

result<endpoints> query_resolver(const std::string& host, uint16_t port,
                                 int flags) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags | AI_NUMERICSERV;
  addrinfo* list = nullptr;
  if (auto rc = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(),
                              &hints, &list))
    return error{ec::unreachable, ::gai_strerror(rc)};
  endpoints out;
  for (auto* x = list; x != nullptr; x = x->ai_next)
    out.push_back(to_endpoint(x->ai_addr));
  ::freeaddrinfo(list);
  return out;
}

tcp_connection begin_connecting(const endpoint& x) {
  unique_fd fd{::socket(x.address.ss_family,
                        SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  auto failure = fd && ::connect(fd.get(), x.get(), x.size) == 0 ? 0 : errno;
  return {std::move(fd), x, failure};
}

/// Waits until a pending connection in *xs* succeeds or fails.
void await_outcome(std::vector<tcp_connection>& xs,
                   std::chrono::nanoseconds timeout) {
  std::vector<pollfd> fds(xs.size());
  std::ranges::transform(xs, fds.begin(), [](auto& x) {
    return pollfd{x.failure == EINPROGRESS ? x.socket.get() : -1, POLLOUT, 0};
  });
  auto ms = std::chrono::ceil<std::chrono::milliseconds>(timeout).count();
  ::poll(fds.data(), fds.size(), static_cast<int>(std::max<int64_t>(ms, 1)));
  for (size_t i = 0; i < xs.size(); ++i)
    if (socklen_t size = sizeof(int); fds[i].revents != 0)
      ::getsockopt(fds[i].fd, SOL_SOCKET, SO_ERROR, &xs[i].failure, &size);
}

} // namespace

std::string endpoint::host() const {
  char out[NI_MAXHOST] = {};
  ::getnameinfo(get(), size, out, sizeof(out), nullptr, 0, NI_NUMERICHOST);
  return out;
}

bool endpoint::is_shareable() const {
  auto text = host();
  return !text.starts_with("127.") && text != "::1"
         && !text.starts_with("fe80:");
}

result<endpoints>
resolve_host(const std::string& host, uint16_t port,
             std::optional<std::chrono::milliseconds> patience) {
  if (auto xs = query_resolver(host, port, AI_NUMERICHOST))
    return xs;
  auto answer = std::make_shared<std::promise<result<endpoints>>>();
  auto later = answer->get_future();
  auto look_up = [=] { answer->set_value(query_resolver(host, port, 0)); };
  if (!patience || !run_in_own_thread(look_up))
    look_up();
  else if (later.wait_for(*patience) != std::future_status::ready)
    return error{ec::unreachable, "the name server does not answer"};
  return later.get();
}

tcp_connection connect_to_any(const endpoints& xs,
                              std::chrono::steady_clock::time_point deadline) {
  std::vector<tcp_connection> tries;
  auto with = [&](int code) {
    return std::ranges::find(tries, code, &tcp_connection::failure);
  };
  while (tries.size() < xs.size() || with(EINPROGRESS) != tries.end()) {
    auto left = deadline - std::chrono::steady_clock::now();
    if (tries.size() < xs.size()) {
      tries.push_back(begin_connecting(xs[tries.size()]));
      left = std::min<decltype(left)>(left, next_address_after);
    } else if (left.count() <= 0) {
      return {{}, {}, ETIMEDOUT};
    }
    if (with(EINPROGRESS) != tries.end())
      await_outcome(tries, left);
    if (auto found = with(0); found != tries.end())
      return std::move(*found);
  }
  // Ignores errors for ::1: a machine without IPv6 has no listener there.
  for (auto& x : tries)
    if (x.failure != ECONNREFUSED
        && (x.peer.host() != "::1" || tries.size() == 1))
      return {{}, {}, x.failure};
  return {{}, {}, ECONNREFUSED};
}

std::optional<endpoint> source_for(const endpoint& x) {
  unique_fd fd{::socket(x.address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  endpoint out{.size = sizeof(sockaddr_storage)};
  if (!fd || ::connect(fd.get(), x.get(), x.size) != 0
      || ::getsockname(fd.get(), reinterpret_cast<sockaddr*>(&out.address),
                       &out.size)
           != 0)
    return std::nullopt;
  return out;
}

endpoints own_endpoints() {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0)
    return {};
  endpoints out;
  for (auto family : {AF_INET, AF_INET6})
    for (auto* x = all; x != nullptr; x = x->ifa_next)
      if (x->ifa_addr && x->ifa_addr->sa_family == family)
        out.push_back(to_endpoint(x->ifa_addr));
  ::freeifaddrs(all);
  std::erase_if(out, [](auto& x) { return !x.is_shareable(); });
  return out;
}

std::string interface_of(const endpoints& xs) {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0)
    return {};
  std::string out;
  for (auto* x = all; x != nullptr && out.empty(); x = x->ifa_next)
    if (x->ifa_addr
        && (x->ifa_addr->sa_family == AF_INET
            || x->ifa_addr->sa_family == AF_INET6)
        && std::ranges::count(xs, to_endpoint(x->ifa_addr).host(),
                              &endpoint::host)
             > 0)
      out = x->ifa_name;
  ::freeifaddrs(all);
  return out;
}

endpoints addresses_of(const std::string& host, uint16_t port) {
  auto found = resolve_host(host, port, std::chrono::milliseconds{500});
  return found ? found.value() : endpoints{};
}

bool resolves_to(const std::string& name, const std::string& host) {
  auto wanted = addresses_of(host);
  return std::ranges::any_of(addresses_of(name), [&](auto& x) {
    return x.is_shareable()
           && std::ranges::count(wanted, x.host(), &endpoint::host) > 0;
  });
}

std::string own_host_name() {
  char out[256] = {};
  ::gethostname(out, sizeof(out) - 1);
  return out;
}

bool has_infiniband(const std::filesystem::path& devices) {
  std::error_code ignored;
  return std::ranges::any_of(
    std::filesystem::directory_iterator{devices, ignored}, [](auto& x) {
      return !file_contains(x.path() / "ports/1/link_layer", "Ethernet");
    });
}

} // namespace coppice
