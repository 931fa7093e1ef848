// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/journal.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>

namespace coppice::log {

bool goes_to_journal() {
  auto* named = std::getenv(journal_variable);
  struct stat x{};
  return named != nullptr && ::fstat(STDERR_FILENO, &x) == 0
         && named == std::to_string(x.st_dev) + ':' + std::to_string(x.st_ino);
}

std::string_view journal_prefix(level x) noexcept {
  switch (x) {
    case level::debug:
      return "<7>";
    case level::info:
      return "<6>";
    case level::warn:
      return "<4>";
    default:
      return "<3>";
  }
}

void print(level severity, std::string_view text) {
  auto prefix = goes_to_journal() ? journal_prefix(severity) : "";
  std::string out{prefix};
  for (auto c : text) {
    out += c;
    if (c == '\n')
      out += prefix;
  }
  out += '\n';
  // One write, because three processes share the stream.
  std::fwrite(out.data(), 1, out.size(), stderr);
}

} // namespace coppice::log
