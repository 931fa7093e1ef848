// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/attach/frame_stream.hpp"

#include "runtime/batch.hpp"

namespace coppice {

std::vector<proto::AttachFrame>
frame_stream::receive(const proto::FrameBatch& x) {
  for (; confirmed_ < x.received() && !unconfirmed_.empty(); ++confirmed_)
    unconfirmed_.pop_front();
  std::vector<proto::AttachFrame> out;
  for (auto number = x.first(); auto& frame : x.frames())
    if (number++ == received_) {
      out.push_back(frame);
      ++received_;
    }
  return out;
}

proto::FrameBatch frame_stream::next_batch() const {
  constexpr batch_limit limit{1'000, size_t{200} << 10};
  auto out = receipt();
  batch_size size;
  for (auto& x : unconfirmed_) {
    if (!size.try_add(x.ByteSizeLong(), limit))
      break;
    *out.add_frames() = x;
  }
  return out;
}

proto::FrameBatch frame_stream::receipt() const {
  proto::FrameBatch out;
  out.set_first(confirmed_);
  out.set_received(received_);
  return out;
}

} // namespace coppice
