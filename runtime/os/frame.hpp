// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <google/protobuf/message_lite.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

/// Largest message that fits into a frame. It bounds how much one end can make
/// the other one buffer.
inline constexpr size_t max_frame_bytes = size_t{32} << 20;

inline constexpr size_t frame_length_bytes = 4;

/// Returns the length that a frame begins with.
/// @pre *bytes* has at least `frame_length_bytes`.
size_t frame_length(std::string_view bytes);

/// Appends *x* to *out* as one frame: 32-bit little-endian length, message.
/// @returns `invalid_argument` if *x* is larger than `max_frame_bytes`; *out*
///          is unchanged then.
result<> append_frame(std::string& out, const google::protobuf::MessageLite& x);

/// Splits a stream of bytes into frames. Does no I/O: the owner of the
/// descriptor passes in what arrives.
class frame_reader {
public:
  // -- modifiers --------------------------------------------------------------

  /// Appends bytes that were read from the other end.
  void append(std::string_view bytes);

  /// Returns the next frame without its length, or `nullopt` if it has not
  /// fully arrived.
  ///
  /// The view is valid until the next call of `append`.
  /// @returns `protocol_violation` for a length above `max_frame_bytes`; the
  ///          next frame cannot be found after that.
  result<std::optional<std::string_view>> next();

  // -- properties -------------------------------------------------------------

  /// Returns the number of bytes that wait for the rest of their frame.
  size_t pending_bytes() const noexcept {
    return buffer_.size() - taken_;
  }

private:
  // -- member variables -------------------------------------------------------

  std::string buffer_;

  /// Number of bytes in the buffer that `next` has already handed out.
  size_t taken_ = 0;
};

} // namespace coppice
