// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/launch_id.hpp"

#include "runtime/os/files.hpp"
#include "runtime/text/strings.hpp"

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
  return leading_number<uint64_t>(variable_of(pid, launch_id_variable));
}

bool have_different_users(pid_t x, pid_t y) {
  // Reads `status`, because root owns /proc/PID of a non-dumpable process.
  auto user_of = [](pid_t pid) {
    auto file = read_file("/proc/" + std::to_string(pid) + "/status");
    auto at = file ? file.value().find("\nUid:") : std::string::npos;
    return at == std::string::npos
             ? 0
             : leading_c_integer(file.value().c_str() + at + 5);
  };
  auto first = user_of(x);
  auto second = user_of(y);
  return first != second && first != 0 && second != 0;
}

} // namespace coppice
