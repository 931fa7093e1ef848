// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <boost/endian/conversion.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace coppice {

/// A key with a fixed size, which needs no allocation.
template <size_t Size>
struct fixed_key {
  std::array<char, Size> bytes;

  operator std::string_view() const noexcept {
    return {bytes.data(), Size};
  }
};

/// Encodes numbers big-endian, so that keys sort numerically.
template <class... Ts>
auto big_endian_key(Ts... xs) noexcept {
  fixed_key<(sizeof(Ts) + ...)> out;
  auto* to = out.bytes.data();
  auto write = [&](auto x) {
    x = boost::endian::native_to_big(x);
    std::memcpy(to, &x, sizeof(x));
    to += sizeof(x);
  };
  (write(xs), ...);
  return out;
}

/// Appends numbers in the encoding of `big_endian_key`.
template <class... Ts>
void append_big_endian(std::string& out, Ts... xs) {
  out += big_endian_key(xs...);
}

/// Reads a number that `append_big_endian` wrote.
/// @pre `in.size() >= at + sizeof(T)`
template <class T>
T read_big_endian(std::string_view in, size_t at) {
  T x;
  std::memcpy(&x, in.data() + at, sizeof(x));
  return boost::endian::big_to_native(x);
}

} // namespace coppice
