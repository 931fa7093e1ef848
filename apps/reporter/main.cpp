// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// A small static stand-in for `coppice` that comes first in a task's PATH. It
// starts quickly, and handles `progress`, `stage` and `result` itself if their
// arguments are clearly valid. For all other calls, including all errors, it
// execs the full program.

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>
#include <string_view>

namespace {

using text = std::string_view;

constexpr int progress_descriptor = 3;

text env_variable(const char* name) {
  auto* value = std::getenv(name);
  return value ? value : "";
}

bool is_number(text x) {
  return !x.empty() && x.size() < 9 && x != "."
         && x.find_first_not_of("0123456789.") == x.npos
         && x.find('.') == x.rfind('.');
}

bool is_valid_stage_path(text x) {
  return !x.empty() && x.size() <= 128 && x.front() != '/' && x.back() != '/'
         && x.find("//") == x.npos && std::ranges::count(x, '/') < 8
         && std::ranges::all_of(x, [](char c) { return c > ' ' && c <= '~'; });
}

bool has_progress_pipe() {
  auto* inode = std::strrchr(env_variable("COPPICE_PROGRESS_PIPE").data(), ':');
  struct stat file_info{};
  return inode && env_variable("COPPICE_PROGRESS_FD") == "3"
         && ::fstat(progress_descriptor, &file_info) == 0
         && S_ISFIFO(file_info.st_mode)
         && file_info.st_ino == std::strtoull(inode + 1, nullptr, 10);
}

/// A protocol line of at most PIPE_BUF bytes, so that writing it is atomic.
class line {
public:
  bool add(text word) {
    if (word.empty() || word.front() == '-'
        || word.find_first_of("\r\n") != word.npos
        || word.size() >= bytes_.size() - size_)
      return false;
    std::memcpy(&bytes_[size_], word.data(), word.size());
    size_ += word.size();
    bytes_[size_++] = ' ';
    return true;
  }

  bool write() {
    bytes_[size_ - 1] = '\n';
    return ::write(progress_descriptor, bytes_.data(), size_) > 0;
  }

private:
  std::array<char, PIPE_BUF> bytes_;
  size_t size_ = 0;
};

bool report(text verb, std::span<char*> words) {
  line out;
  out.add(verb);
  if (verb == "stage") {
    auto* weight = text{words[0]}.starts_with("--weight=") ? words[0] : nullptr;
    words = words.subspan(weight ? 1 : 0);
    if (words.size() < 2 || !is_valid_stage_path(words[0]) || !out.add(words[0])
        || (weight
            && !(is_number(weight + 9) && std::strpbrk(weight, "123456789")
                 && out.add(weight + 2))))
      return false;
    words = words.subspan(1);
  }
  return (verb == "result"
          || ((verb == "stage" || verb == "progress") && is_number(words[0])))
         && std::ranges::all_of(words, [&](text x) { return out.add(x); })
         && has_progress_pipe() && out.write();
}

/// Execs the first `coppice` in PATH that is not a reporter, if there is one.
void exec_coppice_from_path(char** argv) {
  std::array<char, PATH_MAX> file;
  for (auto rest = env_variable("PATH"); !rest.empty();) {
    auto n = std::min(rest.find(':'), rest.size());
    auto* end = file.data() + n;
    if (n > 0 && n + sizeof("/.reporter") <= file.size()) {
      std::memcpy(file.data(), rest.data(), n);
      std::memcpy(end, "/.reporter", sizeof("/.reporter"));
      auto is_reporter = ::access(file.data(), F_OK) == 0;
      std::memcpy(end, "/coppice", sizeof("/coppice"));
      if (!is_reporter)
        ::execv(argv[0] = file.data(), argv);
    }
    rest.remove_prefix(std::min(n + 1, rest.size()));
  }
}

/// In a container, execs the node's binary with the node's loader and
/// libraries.
void load_from_node(std::span<char*> words) {
  auto* libraries = std::getenv("COPPICE_LIBRARIES");
  if (!libraries)
    return;
  auto** all
    = static_cast<const char**>(std::calloc(words.size() + 5, sizeof(char*)));
  if (!all)
    return;
  const std::array<const char*, 4> first{"/.coppice/loader", "--library-path",
                                         libraries, "/.coppice/coppice"};
  std::ranges::copy(words, std::ranges::copy(first, all).out);
  ::execv(all[0], const_cast<char**>(all));
  std::free(all);
}

} // namespace

int main(int argc, char** argv) {
  if (argc > 2 && report(argv[1], {argv + 2, argv + argc}))
    return 0;
  load_from_node({argv + 1, argv + argc});
  exec_coppice_from_path(argv);
  if (auto* program = std::getenv("COPPICE_PROGRAM"))
    ::execv(argv[0] = program, argv);
  std::perror("coppice: cannot start the node's program");
  return 127;
}
