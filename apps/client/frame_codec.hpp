// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/link_codec.hpp"
#include "runtime/link/paced_frames.hpp"

#include <utility>

namespace coppice {

/// Speaks the protocol of `proto/client.proto`, to a node with TLS that has
/// already sent its greeting.
class frame_codec final : public link_codec {
public:
  /// @param is_remote False for a local socket, which needs no pacing.
  explicit frame_codec(bool is_remote) : frames_(is_remote) {}

  bool is_ready() const override {
    return true;
  }

  result<> send(uint64_t number, const proto::Request& x, time now) override {
    proto::ClientFrame frame;
    frame.set_number(number);
    *frame.mutable_request() = x;
    return frames_.send(std::move(frame), now);
  }

  result<> receive(std::string_view bytes, time now,
                   std::vector<answer>& out) override {
    frames_.input.append(bytes);
    for (;;) {
      auto frame = COPPICE_TRY(frames_.next(now));
      if (!frame)
        return ok();
      if (frame->number() != 0) // 0 is a heartbeat.
        out.push_back({frame->number(), std::move(*frame->mutable_reply())});
    }
  }

  std::string take_output(time) override {
    return std::exchange(frames_.output, {});
  }

private:
  net::paced_frames<proto::ClientFrame, proto::NodeFrame> frames_;
};

} // namespace coppice
