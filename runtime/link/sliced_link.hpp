// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/link/bulk_lanes.hpp"
#include "runtime/link/frame_guard.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice::net {

/// One end of a connection between nodes, below CAF. Bulk frames are sent in
/// slices, and other frames are interleaved with them. A peer that did not
/// announce slices in its handshake gets plain BASP. No I/O.
class sliced_link {
public:
  using time = bulk_window::time;

  explicit sliced_link(frame_guard::side x) : guard_(x) {}

  /// Call it whenever frames have been appended to the output.
  /// @param bulk_at Offset of the last frame in *out*, if that frame is bulk.
  void send(std::vector<char>& out, std::optional<size_t> bulk_at, time now);

  /// Returns how many bytes `receive` needs next.
  size_t wanted() const;

  /// Takes the `wanted` bytes, and may append to the output.
  /// @returns A whole frame for CAF, or nothing. Returns a heartbeat frame when
  ///          only part of a frame has arrived, and an invalid frame for
  ///          malformed input.
  std::string receive(std::string_view bytes, std::vector<char>& out, time now);

private:
  /// Adds a slice to its frame; returns like `receive`.
  std::string join(std::string_view slice);

  frame_guard guard_;
  bool has_sent_handshake_ = false;
  /// Absent until the other end's handshake is here.
  std::optional<bool> takes_slices_;
  bulk_lanes lanes_;

  /// The frame that is being read, and its header.
  std::string frame_;
  frame_header header_;
  /// Partly received frames, by lane.
  std::map<actor_pair, std::string> open_;
  size_t incomplete_frame_bytes_ = 0;
};

} // namespace coppice::net
