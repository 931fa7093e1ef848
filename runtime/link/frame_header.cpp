// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/link/frame_header.hpp"

namespace coppice::net {

frame_header frame_header::read(std::string_view bytes) {
  auto get = [&](size_t begin, size_t end) {
    uint64_t x = 0;
    for (; begin < end; ++begin)
      x = x << 8 | static_cast<uint8_t>(bytes[begin]);
    return x;
  };
  return {static_cast<frame_kind>(bytes[0]),
          static_cast<uint32_t>(get(4, 8)),
          get(8, 16),
          {get(16, 24), get(24, 32)}};
}

std::array<char, frame_header::size> frame_header::bytes() const {
  std::array<char, size> out{static_cast<char>(kind)};
  auto end = size;
  for (auto x : {actors.second, actors.first, value, uint64_t{length}}) {
    for (auto at = std::exchange(end, end - 8); x != 0; x >>= 8)
      out[--at] = static_cast<char>(x & 0xff);
  }
  return out;
}

} // namespace coppice::net
