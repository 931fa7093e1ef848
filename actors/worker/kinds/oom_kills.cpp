// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/oom_kills.hpp"

#include "runtime/os/files.hpp"

#include <charconv>
#include <string>
#include <string_view>

namespace coppice {

uint64_t count_oom_kills() {
  constexpr std::string_view key = "\noom_kill ";
  auto text = read_file("/proc/vmstat");
  auto at = text ? text.value().find(key) : std::string::npos;
  uint64_t n = 0;
  if (at != std::string::npos) {
    auto* begin = text.value().data() + at + key.size();
    std::from_chars(begin, text.value().data() + text.value().size(), n);
  }
  return n;
}

} // namespace coppice
