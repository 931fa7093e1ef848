// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace coppice {

/// TCP keep-alive settings. The defaults close a dead connection after two
/// minutes.
struct keep_alive_probes {
  int first_after_s = 60;
  int interval_s = 10;
  int count = 6;
};

/// Makes the kernel close a silent connection whose peer has vanished.
inline void probe_while_silent(int socket, keep_alive_probes x = {}) {
  auto set = [socket](int level, int name, int value) {
    ::setsockopt(socket, level, name, &value, sizeof(value));
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, x.first_after_s);
  set(IPPROTO_TCP, TCP_KEEPINTVL, x.interval_s);
  set(IPPROTO_TCP, TCP_KEEPCNT, x.count);
}

} // namespace coppice
