// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/link/frame_header.hpp"

#include <cstddef>
#include <cstdint>

namespace coppice::net {

/// Finds the headers in a connection's input that CAF 0.17.6 does not survive.
///
/// CAF acts on a header before it has checked most fields. It zeroes as much
/// memory as the header announces, up to 4 GiB, while all other connections
/// wait. It reads the payload of a handshake that has none. And it accepts
/// messages from peers that never introduced themselves.
class frame_guard {
public:
  /// Our side of the connection. It decides which handshake must come first.
  enum class side : uint8_t {
    /// We dialled: the server speaks first.
    dialled,
    /// We accepted: the client answers our handshake.
    accepted,
  };

  /// Size of a header in bytes.
  static constexpr size_t header_size = frame_header::size;

  /// Maximum payload of a handshake in bytes. Handshakes contain little but
  /// names, and come from strangers.
  static constexpr uint32_t max_handshake = 64u << 10;

  /// Maximum payload of any other frame in bytes, far above what nodes send
  /// each other.
  static constexpr uint32_t max_payload = 256u << 20;

  explicit frame_guard(side x) : side_(x) {}

  /// Checks the next piece of input, as CAF cuts it: a header, or the payload
  /// that the last header announced.
  /// @returns Whether CAF may have it.
  bool admit(const char* data, size_t size);

private:
  side side_;
  bool introduced_ = false;
  bool payload_next_ = false;
};

} // namespace coppice::net
