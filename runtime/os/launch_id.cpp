// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/launch_id.hpp"

#include "runtime/os/files.hpp"

#include <charconv>
#include <cstdlib>
#include <string>

namespace coppice {

std::string variable_of(pid_t pid, const std::string& name) {
  auto file = read_file("/proc/" + std::to_string(pid) + "/environ");
  auto text = '\0' + (file ? file.value() : "");
  auto key = '\0' + name + '=';
  auto at = text.find(key);
  return at == text.npos ? "" : text.c_str() + at + key.size();
}

std::optional<uint64_t> launch_id_of(pid_t pid) {
  auto text = variable_of(pid, launch_id_variable);
  uint64_t id = 0;
  auto read = std::from_chars(text.data(), text.data() + text.size(), id);
  return read.ec == std::errc{} ? std::optional{id} : std::nullopt;
}

bool have_different_users(pid_t x, pid_t y) {
  // Reads `status`, because root owns /proc/PID of a non-dumpable process.
  auto user_of = [](pid_t pid) {
    auto file = read_file("/proc/" + std::to_string(pid) + "/status");
    auto at = file ? file.value().find("\nUid:") : std::string::npos;
    return at == std::string::npos
             ? 0
             : std::strtoul(file.value().c_str() + at + 5, nullptr, 10);
  };
  auto first = user_of(x);
  auto second = user_of(y);
  return first != second && first != 0 && second != 0;
}

} // namespace coppice
