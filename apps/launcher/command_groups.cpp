// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/command_groups.hpp"

#include "apps/launcher/delegation.hpp"
#include "apps/launcher/launcher.hpp"
#include "runtime/os/journal.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/shared_room.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

using group_path = std::filesystem::path;

/// Prefix of the name of a command's control group; the launch id follows.
constexpr std::string_view group_prefix = "command-";

std::vector<group_path> groups_below(const group_path& dir) {
  std::vector<group_path> out;
  std::error_code err;
  for (std::filesystem::directory_iterator i{dir, err}, end; !err && i != end;
       i.increment(err))
    if (std::error_code ignored; i->is_directory(ignored))
      out.push_back(i->path());
  return out;
}

/// Removes a control group, and any subgroups that its command created.
bool remove_group(const group_path& dir) {
  if (rmdir(dir.c_str()) == 0 || errno == ENOENT)
    return true;
  write_control_file(dir / "cgroup.kill", "1");
  for (auto& below : groups_below(dir))
    remove_group(below);
  return rmdir(dir.c_str()) == 0;
}

bool limit_group(const group_path& dir, uint64_t bytes) {
  // The file is missing where swap is not counted.
  write_control_file(dir / "memory.swap.max", "0");
  // memory.oom.group makes an OOM kill hit all processes of the command, so
  // that a parent cannot continue without its killed child.
  return write_control_file(dir / "memory.max", std::to_string(bytes))
         && write_control_file(dir / "memory.oom.group", "1");
}

} // namespace

command_groups::command_groups(group_path root) : root_(std::move(root)) {
  // nop
}

unique_fd command_groups::create(proto::CommandRecord& x) {
  if (root_.empty())
    return {};
  std::erase_if(left_, remove_group);
  auto dir = root_ / (std::string{group_prefix} + std::to_string(x.id()));
  unique_fd out;
  if (mkdir(dir.c_str(), 0755) == 0
      && (x.ram_bytes() == 0 || limit_group(dir, x.ram_bytes())))
    out = unique_fd{open((dir / "cgroup.procs").c_str(), O_WRONLY | O_CLOEXEC)};
  if (out) {
    x.set_group(dir.string());
    return out;
  }
  if (!std::exchange(has_warned_, true))
    log::print(
      log::level::warn,
      fmt::format("{}: cannot set up the control group {}, so the node "
                  "measures the memory of such commands: {}",
                  launcher_name, dir.string(), std::strerror(errno)));
  rmdir(dir.c_str());
  return {};
}

void command_groups::close(proto::CommandRecord& x) {
  if (x.group().empty())
    return;
  group_path dir{x.group()};
  auto number = [&](const char* file, std::string_view label) {
    return number_in(dir / file, label).value_or(0);
  };
  auto& out = *x.mutable_exited();
  out.set_group_time_us(number("cpu.stat", "usage_usec"));
  // A kill without an "oom" event was caused by the limit of a parent group.
  if (x.ram_bytes() > 0 && number("memory.events", "oom") > 0
      && number("memory.events", "oom_kill") > 0) {
    out.set_exceeded_ram(true);
    out.set_peak_bytes(x.ram_bytes());
  }
  if (out.outlived_by() > 0 && write_control_file(dir / "cgroup.kill", "1"))
    out.clear_outlived_by();
  if (!remove_group(dir))
    left_.push_back(dir);
  x.clear_group();
}

std::optional<uint64_t> command_groups::owner_of(pid_t pid) const {
  if (root_.empty())
    return std::nullopt;
  auto below = control_group_of(pid).lexically_relative(root_).string();
  if (!below.starts_with(group_prefix))
    return std::nullopt;
  auto id = leading_number<uint64_t>(below.substr(group_prefix.size()));
  return id == 0u ? std::nullopt : id;
}

void command_groups::remove_all() {
  for (auto& dir : groups_below(root_))
    if (dir.filename().string().starts_with(group_prefix))
      remove_group(dir);
}

} // namespace coppice
