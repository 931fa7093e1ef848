// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/launch_id.hpp"

#include "runtime/os/files.hpp"

#include <charconv>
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

} // namespace coppice
