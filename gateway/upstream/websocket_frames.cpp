// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/upstream/websocket_frames.hpp"

#include <algorithm>

namespace coppice::forward {

namespace {

constexpr uint8_t opcode_bits = 0x0F;
constexpr uint8_t close_opcode = 0x08;
constexpr uint8_t mask_bit = 0x80;
constexpr uint8_t length_bits = 0x7F;

/// Returns how many bytes of length follow the second byte of a frame.
size_t length_bytes(uint8_t second) {
  switch (second & length_bits) {
    case 126:
      return 2;
    case 127:
      return 8;
    default:
      return 0;
  }
}

} // namespace

size_t websocket_frames::finish_frame(std::string_view bytes) {
  return is_between() ? 0 : step(bytes);
}

void websocket_frames::follow(std::string_view bytes) {
  while (!bytes.empty())
    bytes.remove_prefix(step(bytes));
}

size_t websocket_frames::step(std::string_view bytes) {
  size_t used = 0;
  while (!has_complete_header()) {
    if (used == bytes.size())
      return used;
    head_[head_size_++] = static_cast<uint8_t>(bytes[used++]);
  }
  auto size = payload_size();
  auto n = std::min<uint64_t>(size - passed_, bytes.size() - used);
  passed_ += n;
  if (passed_ == size) {
    has_closed_ = has_closed_ || (head_[0] & opcode_bits) == close_opcode;
    head_size_ = 0;
    passed_ = 0;
  }
  return used + n;
}

bool websocket_frames::has_complete_header() const noexcept {
  size_t mask_bytes = (head_[1] & mask_bit) != 0 ? 4 : 0;
  return head_size_ >= 2
         && head_size_ == 2 + length_bytes(head_[1]) + mask_bytes;
}

uint64_t websocket_frames::payload_size() const noexcept {
  auto n = length_bytes(head_[1]);
  uint64_t size = n == 0 ? head_[1] & length_bits : 0;
  for (size_t i = 0; i < n; ++i)
    size = size << 8 | head_[2 + i];
  return size;
}

} // namespace coppice::forward
