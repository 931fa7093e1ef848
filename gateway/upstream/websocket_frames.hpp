// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace coppice::forward {

/// A close frame of a server with the code 1012, "service restart".
inline constexpr std::string_view restart_frame = "\x88\x02\x03\xF4";

/// Finds where frames end in one direction of a WebSocket (RFC 6455, 5.2). It
/// neither checks nor keeps them: that is up to the two ends. Pure.
class websocket_frames {
public:
  /// Consumes *bytes* up to the end of the current frame, if one is in
  /// progress.
  /// @returns The number of bytes consumed.
  size_t finish_frame(std::string_view bytes);

  /// Consumes all of *bytes*.
  void follow(std::string_view bytes);

  /// Returns whether another frame could be inserted here.
  bool is_between() const noexcept {
    return head_size_ == 0;
  }

  /// Returns whether a whole close frame has passed.
  bool has_closed() const noexcept {
    return has_closed_;
  }

private:
  /// Consumes *bytes* up to the end of one frame, and returns how many it used.
  size_t step(std::string_view bytes);

  bool has_complete_header() const noexcept;

  /// @pre `has_complete_header()`
  uint64_t payload_size() const noexcept;

  /// The head of the current frame, as far as it has arrived.
  std::array<uint8_t, 14> head_{};
  size_t head_size_ = 0;
  /// Payload bytes of the current frame that have been consumed.
  uint64_t passed_ = 0;
  bool has_closed_ = false;
};

} // namespace coppice::forward
