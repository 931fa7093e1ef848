// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <boost/endian/conversion.hpp>

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace coppice {

/// Appends numbers big-endian, so that keys sort numerically.
template <class... Ts>
void append_big_endian(std::string& out, Ts... xs) {
  char bytes[(sizeof(Ts) + ...)];
  auto* to = bytes;
  auto write = [&](auto x) {
    x = boost::endian::native_to_big(x);
    std::memcpy(to, &x, sizeof(x));
    to += sizeof(x);
  };
  (write(xs), ...);
  out.append(bytes, sizeof(bytes));
}

/// Reads a number that `append_big_endian` wrote.
/// @pre `in.size() >= at + sizeof(T)`
template <class T>
T read_big_endian(std::string_view in, size_t at) {
  T x;
  std::memcpy(&x, in.data() + at, sizeof(x));
  return boost::endian::big_to_native(x);
}

/// Renders a key for messages.
inline std::string to_hex(std::string_view bytes) {
  constexpr auto digits = std::string_view{"0123456789abcdef"};
  std::string out;
  for (auto byte : bytes) {
    auto x = static_cast<unsigned char>(byte);
    out += digits[x >> 4];
    out += digits[x & 15];
  }
  return out;
}

} // namespace coppice
