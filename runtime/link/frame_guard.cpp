// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/link/frame_guard.hpp"

namespace coppice::net {

bool frame_guard::admit(const char* data, size_t size) {
  if (payload_next_) {
    payload_next_ = false;
    return true;
  }
  if (size != header_size)
    return false;
  using enum frame_kind;
  auto [operation, length, value, actors] = frame_header::read({data, size});
  auto handshake
    = operation == server_handshake || operation == client_handshake;
  if (handshake && (length == 0 || length > max_handshake))
    return false;
  if (!introduced_) {
    auto expected
      = side_ == side::dialled ? server_handshake : client_handshake;
    if (operation != expected)
      return false;
    introduced_ = true;
  }
  payload_next_ = length > 0;
  return length <= max_payload;
}

} // namespace coppice::net
