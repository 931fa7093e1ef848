// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/commands/oom_kills.hpp"

#include "runtime/os/files.hpp"
#include "runtime/text/strings.hpp"

#include <string>
#include <string_view>

namespace coppice {

uint64_t count_oom_kills() {
  constexpr std::string_view key = "\noom_kill ";
  auto text = read_file("/proc/vmstat");
  auto at = text ? text.value().find(key) : std::string::npos;
  if (at == std::string::npos)
    return 0;
  auto rest = std::string_view{text.value()}.substr(at + key.size());
  return leading_number<uint64_t>(rest).value_or(0);
}

} // namespace coppice
