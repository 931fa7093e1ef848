// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/delegation.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <string>

namespace coppice {

namespace {

/// Name of the subgroup that holds keeper, launcher, node and services.
constexpr auto node_group = "coppice-node";

bool is_xattr_set(const std::filesystem::path& group, const char* attribute) {
  char value = 0;
  return getxattr(group.c_str(), attribute, &value, 1) == 1 && value == '1';
}

bool is_owned_by_this_user(const std::filesystem::path& group) {
  struct stat file_info{};
  return stat(group.c_str(), &file_info) == 0 && file_info.st_uid == geteuid();
}

bool lists_memory_controller(const std::filesystem::path& file) {
  std::ifstream in{file};
  for (std::string word; in >> word;)
    if (word == "memory")
      return true;
  return false;
}

} // namespace

std::filesystem::path control_group_of(pid_t pid) {
  std::ifstream in{"/proc/" + std::to_string(pid) + "/cgroup"};
  for (std::string line; std::getline(in, line);)
    if (line.starts_with("0::/"))
      return "/sys/fs/cgroup" + line.substr(3);
  return {};
}

bool is_delegated(const std::filesystem::path& group) {
  return is_xattr_set(group, "user.delegate")
         || is_xattr_set(group, "trusted.delegate")
         || (geteuid() != 0 && is_owned_by_this_user(group)
             && !is_owned_by_this_user(group.parent_path()));
}

result<> claim_control_group() {
  auto group = control_group_of(getpid());
  if (!is_delegated(group)
      || !lists_memory_controller(group / "cgroup.controllers"))
    return ok();
  auto refusal = [&](const std::string& why) {
    return error{ec::system_failure,
                 "does not use its control group " + group.string()
                   + ", and measures the memory of tasks itself: " + why};
  };
  auto members = read_file(group / "cgroup.procs");
  if (!members || members.value() != std::to_string(getpid()) + '\n')
    return refusal("the group also contains other processes");
  auto own = group / node_group;
  if ((mkdir(own.c_str(), 0755) != 0 && errno != EEXIST)
      || !write_control_file(own / "cgroup.procs", "0")
      || !write_control_file(group / "cgroup.subtree_control", "+memory"))
    return refusal(std::strerror(errno));
  setenv(claim_variable, std::to_string(getpid()).c_str(), 1);
  return ok();
}

std::filesystem::path claimed_control_group() {
  // Check who made the claim: a node that runs as a service of another node is
  // in the same control group.
  auto* claimant = std::getenv(claim_variable);
  auto own = control_group_of(getpid());
  return claimant && claimant == std::to_string(getppid())
             && own.filename() == node_group
           ? own.parent_path()
           : std::filesystem::path{};
}

bool write_control_file(const std::filesystem::path& file,
                        std::string_view text) {
  unique_fd fd{open(file.c_str(), O_WRONLY | O_CLOEXEC)};
  return fd && ::write(fd.get(), text.data(), text.size()) >= 0;
}

} // namespace coppice
