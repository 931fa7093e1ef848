// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/unique_fd.hpp"
#include "tests/support/http_socket.hpp"

#include <memory>
#include <stdexcept>
#include <utility>

namespace coppice::test {

/// A listening socket on a free port, with which a test acts as an HTTP server.
class listening_socket {
public:
  listening_socket() : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in x{};
    x.sin_family = AF_INET;
    x.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(x);
    auto* at = reinterpret_cast<sockaddr*>(&x);
    if (::bind(fd_.get(), at, size) != 0 || ::listen(fd_.get(), SOMAXCONN) != 0)
      throw std::runtime_error{"no free port"};
    ::getsockname(fd_.get(), at, &size);
    port_ = ntohs(x.sin_port);
  }

  /// Returns the next connection that sends a request, and the request's head.
  /// Skips health checks, which send nothing.
  std::pair<std::unique_ptr<http_socket>, std::string> next_request() {
    for (;;) {
      pollfd x{fd_.get(), POLLIN, 0};
      if (::poll(&x, 1, 60'000) <= 0)
        throw std::runtime_error{"no request has come"};
      auto link = std::make_unique<http_socket>(http_socket::accepted{
        ::accept4(fd_.get(), nullptr, nullptr, SOCK_CLOEXEC)});
      if (auto head = link->read_request_head(); !head.empty())
        return {std::move(link), std::move(head)};
    }
  }

  /// Gives up ownership of the socket, so that a real server can use it.
  int release() {
    return fd_.release();
  }

  uint16_t port() const {
    return port_;
  }

private:
  unique_fd fd_;
  uint16_t port_ = 0;
};

} // namespace coppice::test
