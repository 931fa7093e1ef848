// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Detects TLS on a new connection, and performs the handshake.

#include "gateway/http/connection.hpp"

#include <sys/socket.h>

#include <cerrno>
#include <utility>

namespace coppice::http {

void connection::await_first_byte(bool is_local) {
  limit(core_.stopping ? core_.limits.last_request : core_.limits.idle);
  socket_.async_wait(tcp_socket::wait_read,
                     [self = shared_from_this(), is_local](error_code code) {
                       if (code || self->phase_ != phase::idle)
                         self->close();
                       else
                         self->on_first_byte(is_local);
                     });
}

void connection::on_first_byte(bool is_local) {
  auto& how = core_.security;
  auto fd = socket_.native_handle();
  char first = 0;
  if (auto n = ::recv(fd, &first, 1, MSG_PEEK); n != 1)
    return n < 0 && errno == EAGAIN ? await_first_byte(is_local) : close();
  if (first == tls::handshake_byte) {
    limit(core_.limits.header);
    socket_.do_handshake({how.context(), fd},
                         [self = shared_from_this()](auto x) {
                           self->on_handshake(std::move(x));
                         });
  } else if (how.takes_plain || (is_local && !how.only_nodes)) {
    // Not `read_idle`: a request has already arrived, and is served even if the
    // server is stopping.
    read();
  } else {
    refuse(400, "https_required", "this port requires HTTPS: use https://");
  }
}

void connection::on_handshake(result<> outcome) {
  auto& nodes = core_.security.only_nodes;
  if (outcome && nodes)
    outcome = nodes->admit(socket_.session(), tls::service_protocol);
  if (outcome)
    return read_idle();
  // Warn only on the port for nodes: browsers and scanners fail handshakes all
  // the time.
  if (nodes && outcome.error().code != ec::unreachable)
    tls::complain("refuses requests to services from " + peer_ + ": "
                  + outcome.error().message);
  close();
}

} // namespace coppice::http
