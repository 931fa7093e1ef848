// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace coppice::fuzz {

inline std::string_view as_text(const uint8_t* data, size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

/// Aborts unless a property holds, which makes libFuzzer save the input.
inline void require(bool holds, const char* property) {
  if (holds)
    return;
  std::fprintf(stderr, "property violated: %s\n", property);
  std::abort();
}

inline bool is_one_line(std::string_view x) {
  return !x.empty() && x.find_first_of("\r\n") == x.npos;
}

/// Feeds *text* to a *Cutter* in pieces, and returns the items that it yields.
template <class Cutter, class Items>
Items cut_in_pieces(std::string_view text, size_t piece_size) {
  Cutter cutter;
  Items out;
  for (size_t at = 0; at < text.size(); at += piece_size)
    cutter.append(text.substr(at, piece_size), out);
  cutter.finish(out);
  return out;
}

} // namespace coppice::fuzz
