// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

namespace coppice::net {

/// What a frame is. CAF's are in caf/io/basp/message_type.hpp.
enum class frame_kind : uint8_t {
  server_handshake = 0,
  client_handshake = 1,
  direct_message = 2,
  routed_message = 3,
  heartbeat = 6,
  /// The next bytes of a message between the same actors.
  slice = 0x40,
  /// Acknowledges a slice, with its arrival time in microseconds.
  receipt = 0x41,
  /// Makes CAF close the connection.
  invalid = 0x7f,
};

/// The actor ids of a sender and a receiver.
using actor_pair = std::pair<uint64_t, uint64_t>;

/// The fields of a BASP header that Coppice uses; see caf/io/basp/header.hpp.
struct frame_header {
  static constexpr size_t size = 32;

  /// Offset of a byte that CAF ignores. In a handshake, 1 means that the sender
  /// accepts slices.
  static constexpr size_t takes_slices_at = 1;

  /// @pre `bytes.size() >= size`
  static frame_header read(std::string_view bytes);

  std::array<char, size> bytes() const;

  frame_kind kind = frame_kind::invalid;
  /// Size of the payload.
  uint32_t length = 0;
  uint64_t value = 0;
  actor_pair actors{};
};

} // namespace coppice::net
