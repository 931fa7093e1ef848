// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/unique_fd.hpp"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>
#include <stdexcept>

namespace coppice::test {

/// A loopback port that the kernel gives to no other test. It refuses
/// connections, except while a server with `SO_REUSEADDR` listens on it.
class reserved_port {
public:
  reserved_port() : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const int on = 1;
    ::setsockopt(fd_.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    sockaddr_in x{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t size = sizeof(x);
    auto* at = reinterpret_cast<sockaddr*>(&x);
    if (::bind(fd_.get(), at, size) != 0
        || ::getsockname(fd_.get(), at, &size) != 0)
      throw std::runtime_error{"no free port"};
    number_ = ntohs(x.sin_port);
  }

  uint16_t number() const {
    return number_;
  }

private:
  unique_fd fd_;
  uint16_t number_ = 0;
};

} // namespace coppice::test
