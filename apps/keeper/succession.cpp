// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/succession.hpp"

#include "apps/launcher/launcher.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <sstream>
#include <string_view>

namespace coppice {

namespace {

constexpr auto estate_variable = "COPPICE_KEEPER_ESTATE";

/// How long a program may take to say whether it can run.
constexpr auto check_patience = std::chrono::seconds{10};

/// Sets whether *fd* stays open for the next program.
void keep_open(int fd, bool open) {
  if (fd >= 0)
    fcntl(fd, F_SETFD, open ? 0 : FD_CLOEXEC);
}

void keep_open(const keeper_estate& x, bool open) {
  keep_open(x.lock, open);
  keep_open(x.http, open);
  keep_open(x.http_public, open);
  keep_open(x.launcher_line, open);
}

std::vector<char*> to_argv(std::vector<std::string>& words) {
  std::vector<char*> out;
  for (auto& x : words)
    out.push_back(x.data());
  out.push_back(nullptr);
  return out;
}

/// Reads until the end of file; `nullopt` if that takes longer than a check
/// may.
std::optional<std::string> read_answer(int fd) {
  std::string out;
  std::array<char, 4096> part{};
  auto deadline = std::chrono::steady_clock::now() + check_patience;
  for (;;) {
    auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
      deadline - std::chrono::steady_clock::now());
    pollfd x{fd, POLLIN, 0};
    if (left.count() <= 0 || poll(&x, 1, static_cast<int>(left.count())) <= 0)
      return std::nullopt;
    auto n = read(fd, part.data(), part.size());
    if (n <= 0)
      return out;
    out.append(part.data(), static_cast<size_t>(n));
  }
}

/// Asks the program a question about a node like this one.
/// @returns Its reason if the answer is no.
std::optional<error> ask_program(const program_call& x, const char* command,
                                 const char* flag) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0)
    return error{ec::system_failure, std::strerror(errno)};
  unique_fd from{ends[0]};
  unique_fd to{ends[1]};
  auto words = x.args;
  words.insert(words.begin(), {x.path, command, flag});
  auto argv = to_argv(words);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, to.get(), STDERR_FILENO);
  pid_t child = 0;
  auto failed = posix_spawn(&child, x.path.c_str(), &actions, nullptr,
                            argv.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  to.reset();
  if (failed == EAGAIN || failed == ENOMEM)
    return error{ec::system_failure, std::strerror(failed)};
  if (failed != 0)
    return error{ec::invalid_argument,
                 x.path + " cannot be executed on this machine"};
  auto answer = read_answer(from.get());
  kill(child, SIGKILL); // It has ended, or takes too long.
  auto status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR)
    ;
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
    return std::nullopt;
  if (!answer)
    return error{ec::invalid_argument, x.path + " did not answer in time"};
  auto& said = *answer;
  // The last line is the reason; earlier lines are only warnings.
  while (said.ends_with('\n'))
    said.pop_back();
  said = said.substr(said.rfind('\n') + 1);
  if (std::string_view who = "coppice node: "; said.starts_with(who))
    said.erase(0, who.size());
  return error{ec::invalid_argument,
               said.empty() ? x.path + " cannot be executed on this machine"
                            : said};
}

std::string write(const keeper_estate& x) {
  std::ostringstream out;
  out << "lock " << x.lock << "\nhttp " << x.http << "\nrestarts " << x.restarts
      << "\nlast_end " << x.last_end << "\nversion " << x.version << '\n';
  if (x.http_public >= 0)
    out << "http_public " << x.http_public << '\n';
  if (x.launcher > 0)
    out << "launcher " << x.launcher << "\nlauncher_line " << x.launcher_line
        << '\n';
  for (auto& [key, value] : x.settings)
    out << key << ' ' << value << '\n';
  return out.str();
}

template <class T>
void read_number(const std::string& text, T& out) {
  out = leading_number<T>(text).value_or(out);
}

keeper_estate read_estate(const std::string& text) {
  keeper_estate out;
  std::istringstream in{text};
  for (std::string line; std::getline(in, line);) {
    auto blank = std::min(line.find(' '), line.size());
    auto key = line.substr(0, blank);
    auto value = line.substr(std::min(blank + 1, line.size()));
    if (key == "lock")
      read_number(value, out.lock);
    else if (key == "http")
      read_number(value, out.http);
    else if (key == "http_public")
      read_number(value, out.http_public);
    else if (key == "launcher")
      read_number(value, out.launcher);
    else if (key == "launcher_line")
      read_number(value, out.launcher_line);
    else if (key == "restarts")
      read_number(value, out.restarts);
    else if (key == "last_end")
      out.last_end = value;
    else if (key == "version")
      out.version = value;
    else
      out.settings[key] = value;
  }
  return out;
}

} // namespace

std::string find_program(const std::string& name) {
  std::error_code code;
  if (name.find('/') != std::string::npos)
    return std::filesystem::absolute(name, code).string();
  auto* path = std::getenv("PATH");
  std::istringstream folders{path ? path : ""};
  for (std::string folder; std::getline(folders, folder, ':');)
    if (auto file = std::filesystem::path{folder} / name;
        access(file.c_str(), X_OK) == 0)
      return std::filesystem::absolute(file, code).string();
  return std::filesystem::read_symlink("/proc/self/exe", code).string();
}

error hand_over(const program_call& x, const keeper_estate& estate) {
  setenv(estate_variable, write(estate).c_str(), 1);
  keep_open(estate, true);
  auto why = ask_program(x, "node", "--check");
  if (!why) {
    auto words = x.args;
    words.insert(words.begin(), {x.path, "node"});
    execv(x.path.c_str(), to_argv(words).data());
    why = error{ec::system_failure, x.path + ": " + std::strerror(errno)};
  }
  keep_open(estate, false);
  unsetenv(estate_variable);
  return *why;
}

bool next_program_adopts(const program_call& x) {
  return !ask_program(x, launcher_word, adopts_logs_flag)
         || ask_program(x, "node", "--check");
}

pid_t inherited_launcher() {
  auto* text = std::getenv(estate_variable);
  return text ? read_estate(text).launcher : -1;
}

std::optional<keeper_estate> inherit() {
  auto* text = std::getenv(estate_variable);
  if (!text)
    return std::nullopt;
  auto out = read_estate(text);
  unsetenv(estate_variable);
  for (auto* fd :
       {&out.lock, &out.http, &out.http_public, &out.launcher_line}) {
    // Ignores invalid descriptors, in case somebody else set the variable.
    if (*fd <= STDERR_FILENO || fcntl(*fd, F_GETFD) < 0)
      *fd = -1;
    keep_open(*fd, false);
  }
  return out;
}

std::optional<std::string> obstacle(const keeper_estate& before,
                                    const keeper_estate& now) {
  // The cluster expects the node that it knows, with its data. Commands that go
  // on have their folders where their user can reach them.
  for (auto* key : {"node.id", "cluster.name", "data.dir", "worker.user"}) {
    auto was = before.settings.find(key);
    auto is = now.settings.find(key);
    if (was != before.settings.end() && is != now.settings.end()
        && was->second != is->second)
      return key;
  }
  return std::nullopt;
}

std::vector<std::string> news_since(const keeper_estate& before,
                                    const keeper_estate& now) {
  std::vector<std::string> out;
  if (now.version != before.version)
    out.push_back("version " + now.version + " (was " + before.version + ")");
  for (auto& [key, value] : now.settings) {
    auto known = before.settings.find(key);
    auto was = known == before.settings.end() ? "unknown" : known->second;
    if (was != value)
      out.push_back(key + " = " + value + " (was " + was + ")");
  }
  return out;
}

} // namespace coppice
