// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/size_text.hpp"

#include <array>
#include <cstdio>

namespace coppice {

std::string render_bytes(uint64_t bytes) {
  constexpr std::array<const char*, 5> units{"KiB", "MiB", "GiB", "TiB", "PiB"};
  if (bytes < 1024)
    return std::to_string(bytes) + " B";
  auto x = static_cast<double>(bytes) / 1024;
  size_t i = 0;
  for (; x >= 1024 && i + 1 < units.size(); ++i)
    x /= 1024;
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1f %s", x, units[i]);
  return text.data();
}

} // namespace coppice
