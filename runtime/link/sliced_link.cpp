// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/link/sliced_link.hpp"

#include <algorithm>
#include <utility>

namespace coppice::net {

namespace {

/// Payloads are read in parts of at most this size, and each part counts as a
/// heartbeat.
constexpr size_t max_link_read_bytes = 16 << 10;

std::string header_only_frame(frame_kind x) {
  return {frame_header{x}.bytes().data(), frame_header::size};
}

} // namespace

void sliced_link::send(std::vector<char>& out, std::optional<size_t> bulk_at,
                       time now) {
  if (!out.empty() && !std::exchange(has_sent_handshake_, true))
    out.at(frame_header::takes_slices_at) = 1;
  if (bulk_at && takes_slices_ == true
      && lanes_.hold({&out.at(*bulk_at), out.size() - *bulk_at})) {
    out.resize(*bulk_at);
    lanes_.release(out, now);
  }
}

size_t sliced_link::wanted() const {
  if (frame_.empty())
    return frame_header::size;
  return std::min(frame_header::size + header_.length - frame_.size(),
                  max_link_read_bytes);
}

std::string sliced_link::receive(std::string_view bytes, std::vector<char>& out,
                                 time now) {
  auto is_header = frame_.empty();
  if (is_header) {
    if (!guard_.admit(bytes.data(), bytes.size()))
      return header_only_frame(frame_kind::invalid);
    header_ = frame_header::read(bytes);
  }
  frame_ += bytes;
  if (wanted() > 0)
    return is_header || !takes_slices_
             ? ""
             : header_only_frame(frame_kind::heartbeat);
  if (!is_header)
    guard_.admit(&frame_[frame_header::size], header_.length);
  auto frame = std::exchange(frame_, {});
  if (!takes_slices_)
    takes_slices_ = (frame[frame_header::takes_slices_at] & 1) != 0;
  if (header_.kind == frame_kind::slice) {
    auto receipt
      = frame_header{frame_kind::receipt, 0, static_cast<uint64_t>(now.count())}
          .bytes();
    out.insert(out.end(), receipt.begin(), receipt.end());
    return join(std::string_view{frame}.substr(frame_header::size));
  }
  if (header_.kind != frame_kind::receipt)
    return frame;
  if (header_.value >> 62 != 0
      || !lanes_.window.received(time{header_.value}, now))
    return header_only_frame(frame_kind::invalid);
  lanes_.release(out, now);
  return {};
}

std::string sliced_link::join(std::string_view slice) {
  auto& frame = open_[header_.actors];
  frame += slice;
  incomplete_frame_bytes_ += slice.size();
  if (frame.size() < frame_header::size || open_.size() > bulk_lanes::most_open
      || incomplete_frame_bytes_ > frame_guard::max_payload)
    return header_only_frame(frame_kind::invalid);
  auto inner = frame_header::read(frame);
  auto size = frame_header::size + inner.length;
  if (frame.size() > size
      || (inner.kind != frame_kind::direct_message
          && inner.kind != frame_kind::routed_message))
    return header_only_frame(frame_kind::invalid);
  if (frame.size() < size)
    return header_only_frame(frame_kind::heartbeat);
  incomplete_frame_bytes_ -= size;
  return std::move(open_.extract(header_.actors).mapped());
}

} // namespace coppice::net
