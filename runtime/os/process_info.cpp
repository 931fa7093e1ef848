// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/process_info.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"

#include <sys/stat.h>

#include <filesystem>
#include <sstream>

namespace coppice {

namespace {

void add_children(const std::filesystem::path& thread,
                  std::vector<pid_t>& out) {
  auto text = read_file(thread / "children");
  std::istringstream in{text ? text.value() : ""};
  for (pid_t child = 0; in >> child;)
    out.push_back(child);
}

} // namespace

std::vector<pid_t> children_of(pid_t pid) {
  std::vector<pid_t> result;
  for (auto& thread : entries_of("/proc/" + std::to_string(pid) + "/task"))
    add_children(thread, result);
  return result;
}

std::vector<pid_t> own_children() {
  std::vector<pid_t> result;
  add_children("/proc/thread-self", result);
  return result;
}

std::vector<pid_t> with_descendants(std::vector<pid_t> xs) {
  for (size_t i = 0; i < xs.size(); ++i)
    for (auto child : children_of(xs[i]))
      xs.push_back(child);
  return xs;
}

std::vector<std::string> files_written_by(pid_t pid) {
  std::vector<std::string> result;
  for (auto& link : entries_of("/proc/" + std::to_string(pid) + "/fd")) {
    // The permissions of the link tell how the file was opened.
    struct stat info{};
    std::error_code ignored;
    if (lstat(link.c_str(), &info) == 0 && (info.st_mode & S_IWUSR) != 0)
      result.push_back(std::filesystem::read_symlink(link, ignored));
  }
  return result;
}

} // namespace coppice
