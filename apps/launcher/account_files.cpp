// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/account_files.hpp"

#include "runtime/os/files.hpp"

#include <fmt/format.h>

namespace coppice {

std::vector<private_file> account_files_for(const proto::CommandUser& user,
                                            const std::string& home) {
  std::vector<private_file> out;
  auto add = [&](const std::string& name, const std::string& entry) {
    if (auto text = read_file("/etc/" + name)) {
      auto& lines = text.value();
      lines += lines.empty() || lines.ends_with('\n') ? "" : "\n";
      out.push_back({"/etc/" + name, lines + entry, "/proc/" + name});
    }
  };
  // The task can set HOME to any text.
  auto is_safe
    = home.starts_with('/') && home.find_first_of(":\n") == std::string::npos;
  // git commits only for a user with a full name.
  add("passwd",
      fmt::format("{0}:*:{1}:{2}:{0}:{3}:/bin/sh\n", user.made_up_name(),
                  user.uid(), user.gid(), is_safe ? home : "/"));
  // Not the member's name, which sudoers might know as a group.
  add("group", fmt::format("member-{0}:*:{0}:\n", user.gid()));
  return out;
}

} // namespace coppice
