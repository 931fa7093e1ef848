// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/launch_id.hpp"

#include "runtime/os/files.hpp"

#include <charconv>
#include <string>

namespace coppice {

std::optional<uint64_t> launch_id_of(pid_t pid) {
  auto file = read_file("/proc/" + std::to_string(pid) + "/environ");
  if (!file)
    return std::nullopt;
  auto text = '\0' + file.value();
  auto key = '\0' + std::string{launch_id_variable} + '=';
  auto at = text.find(key);
  if (at == text.npos)
    return std::nullopt;
  uint64_t id = 0;
  auto read = std::from_chars(text.data() + at + key.size(),
                              text.data() + text.size(), id);
  return read.ec == std::errc{} ? std::optional{id} : std::nullopt;
}

} // namespace coppice
