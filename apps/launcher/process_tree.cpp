// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/process_tree.hpp"

#include "runtime/os/files.hpp"
#include "runtime/text/strings.hpp"

#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

std::string proc_folder(pid_t pid) {
  return "/proc/" + std::to_string(pid);
}

/// Returns the content of a file in /proc; empty if its process is gone.
std::string read_all(const std::string& file) {
  auto text = read_file(file);
  return text ? std::move(text).value() : std::string{};
}

/// Returns the names in a folder; empty if it is gone.
std::vector<std::string> names_in(const std::string& folder) {
  std::vector<std::string> result;
  std::error_code err;
  for (std::filesystem::directory_iterator i{folder, err}, end;
       !err && i != end; i.increment(err))
    result.push_back(i->path().filename().string());
  return result;
}

std::optional<file_id> to_file_id(const struct stat& x) {
  if (!S_ISREG(x.st_mode) && !S_ISFIFO(x.st_mode))
    return std::nullopt;
  return file_id{x.st_dev, x.st_ino};
}

/// Reaps the children that have ended, but not for ever if they keep coming.
/// @returns Whether the caller may still have children.
bool reap_children() {
  constexpr auto max_reaped = 10'000;
  for (auto i = 0; i < max_reaped; ++i)
    if (auto pid = waitpid(-1, nullptr, WNOHANG); pid <= 0)
      return pid == 0;
  return true;
}

} // namespace

bool kill_tree(pid_t pid) {
  // Listed before the kill, which makes them children of the subreaper.
  auto children = children_of(pid);
  auto may = kill(pid, SIGKILL) == 0 || errno != EPERM;
  for (auto child : children)
    kill_tree(child);
  return may;
}

survivors kill_descendants() {
  survivors result;
  if (!reap_children())
    return result;
  auto children = children_of(getpid());
  for (auto child : children)
    (kill_tree(child) ? result.dying : result.foreign).push_back(child);
  result.is_incomplete = children.empty() || children_of(getpid()) != children;
  return result;
}

std::optional<file_id> file_of(pid_t pid, int fd) {
  struct stat facts{};
  auto link = proc_folder(pid) + "/fd/" + std::to_string(fd);
  return stat(link.c_str(), &facts) == 0 ? to_file_id(facts) : std::nullopt;
}

std::optional<file_id> file_of(int fd) {
  struct stat facts{};
  return fstat(fd, &facts) == 0 ? to_file_id(facts) : std::nullopt;
}

std::string process_name(pid_t pid) {
  auto text = read_all(proc_folder(pid) + "/comm");
  return text.substr(0, text.find('\n'));
}

unsigned long long start_time(pid_t pid) {
  // Field 22 of proc(5); the second one, in parentheses, may contain anything.
  auto text = read_all(proc_folder(pid) + "/stat");
  auto name_end = text.rfind(')');
  if (name_end == std::string::npos)
    return 0;
  std::istringstream in{text.substr(name_end + 1)};
  std::string state;
  in >> state;
  if (state == "Z" || state == "X")
    return 0;
  std::string skipped;
  for (auto field = 4; field < 22; ++field)
    in >> skipped;
  unsigned long long result = 0;
  in >> result;
  return result;
}

bool has_thread_in(pid_t pid, std::string_view states) {
  auto threads = proc_folder(pid) + "/task/";
  return std::ranges::any_of(names_in(threads), [&](auto& id) {
    auto text = read_all(threads + id + "/stat");
    auto state = text.rfind(')') + 2;
    return state < text.size() && states.find(text[state]) != states.npos;
  });
}

void close_descriptors_but(std::initializer_list<int> kept) {
  for (auto& name : names_in("/proc/self/fd")) {
    auto fd = leading_number<int>(name).value_or(-1);
    auto is_kept = std::find(kept.begin(), kept.end(), fd) != kept.end();
    if (fd > STDERR_FILENO && !is_kept)
      close(fd);
  }
}

} // namespace coppice
