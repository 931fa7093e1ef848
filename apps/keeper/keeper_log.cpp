// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/keeper_log.hpp"

#include "runtime/os/journal.hpp"
#include "runtime/text/printable.hpp"

#include <array>
#include <chrono>
#include <ctime>
#include <string_view>

namespace coppice {

void keeper_log(const char* level, const std::string& text) {
  auto now = std::chrono::system_clock::now();
  auto seconds = std::chrono::system_clock::to_time_t(now);
  auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(
              now.time_since_epoch())
              .count()
            % 1000;
  tm local{};
  localtime_r(&seconds, &local);
  std::array<char, 32> stamp{};
  std::strftime(stamp.data(), stamp.size(), "%F %T", &local);
  std::string_view name = level;
  log::print(name == "error"  ? log::level::error
             : name == "warn" ? log::level::warn
                              : log::level::info,
             fmt::format("{}.{:03} {} [keeper] {}", stamp.data(), ms, name,
                         printable(text)));
}

} // namespace coppice
