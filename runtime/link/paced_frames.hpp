// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/client.pb.h"
#include "runtime/link/bulk_lanes.hpp"
#include "runtime/os/frame.hpp"
#include "runtime/text/message_text.hpp"

#include <optional>
#include <string>
#include <utility>

namespace coppice::net {

/// One end of a client's connection. Frames stay in order, and large ones are
/// paced by a `bulk_window`, so that they do not fill network queues that nodes
/// share. No I/O.
template <class Out, class In>
class paced_frames {
public:
  using time = bulk_window::time;

  /// @param offers Whether this end announces support for slices first.
  explicit paced_frames(bool offers) : announces_slices_(offers) {}

  /// @returns The errors of `append_frame`.
  result<> send(Out x, time now) {
    if (announces_slices_ || is_welcome_)
      x.mutable_pacing()->set_is_welcome(true);
    auto waits
      = is_welcome_ && x.number() != 0
        && (!held_.empty() || x.ByteSizeLong() >= bulk_lanes::min_bulk_bytes);
    auto done = append_frame(waits ? held_ : output, x);
    release(now);
    return done;
  }

  /// Returns the next request or reply that is complete.
  result<std::optional<In>> next(time now) {
    for (In x;;) {
      auto bytes = joined_slices_.next();
      auto is_outer = bytes && !bytes.value();
      if (is_outer)
        bytes = input.next();
      if (bytes && !bytes.value())
        return std::optional<In>{};
      if (!bytes || !parse_message(x, *bytes.value())
          || (is_outer && !follow(x.pacing(), now)))
        return error{ec::protocol_violation, "received an invalid frame"};
      if (x.number() != 0 || !x.has_pacing())
        return std::optional{std::move(x)};
    }
  }

  /// Returns how many bytes wait for the window.
  size_t held() const {
    return held_.size() - released_;
  }

  /// The owner appends received bytes to `input`, and writes `output` to the
  /// socket.
  frame_reader input;
  std::string output;

private:
  /// Handles a pacing message from the other end. Returns false if its receipt
  /// is invalid.
  bool follow(const proto::Pacing& x, time now) {
    is_welcome_ = is_welcome_ || x.is_welcome();
    if (!x.slice().empty()) {
      joined_slices_.append(x.slice());
      Out answer;
      answer.mutable_pacing()->set_receipt(static_cast<uint64_t>(now.count()));
      static_cast<void>(append_frame(output, answer));
    }
    if (x.has_receipt()
        && (x.receipt() >> 62 != 0
            || !window_.received(time{x.receipt()}, now)))
      return false;
    release(now);
    return true;
  }

  void release(time now) {
    while (auto room = held() == 0 ? 0 : window_.room(now)) {
      Out x;
      x.mutable_pacing()->set_slice(held_.substr(released_, room));
      released_ += x.pacing().slice().size();
      window_.sent(x.pacing().slice().size(), now);
      static_cast<void>(append_frame(output, x));
    }
    if (released_ > held())
      held_.erase(0, std::exchange(released_, 0));
  }

  bool announces_slices_;
  /// Whether the peer has announced that it accepts slices.
  bool is_welcome_ = false;
  bulk_window window_;
  std::string held_;
  size_t released_ = 0;
  frame_reader joined_slices_;
};

} // namespace coppice::net
