// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/journal.hpp"

#include "runtime/os/unique_fd.hpp"

#include <caf/test/unit_test.hpp>

#include <spdlog/formatter.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <string>

using namespace coppice;

namespace {

/// Redirects standard error to a pipe for this object's lifetime, and sets the
/// environment variable that marks the pipe as the systemd journal.
class piped_stderr {
public:
  /// @param off_by Added to the inode number in the variable, so that it names
  ///               a different stream.
  explicit piped_stderr(ino_t off_by = 0)
    : saved_stderr_(::dup(STDERR_FILENO)) {
    int ends[2];
    CAF_REQUIRE(::pipe(ends) == 0);
    read_end_ = unique_fd{ends[0]};
    ::dup2(unique_fd{ends[1]}.get(), STDERR_FILENO);
    struct stat x{};
    ::fstat(STDERR_FILENO, &x);
    auto name = fmt::format("{}:{}", x.st_dev, x.st_ino + off_by);
    ::setenv(log::journal_variable, name.c_str(), 1);
  }

  ~piped_stderr() {
    ::dup2(saved_stderr_.get(), STDERR_FILENO);
    ::unsetenv(log::journal_variable);
  }

  piped_stderr(const piped_stderr&) = delete;
  piped_stderr& operator=(const piped_stderr&) = delete;

  std::string print(log::level severity, const char* text) {
    log::print(severity, text);
    std::array<char, 256> got{};
    auto n = ::read(read_end_.get(), got.data(), got.size());
    return {got.data(), n < 0 ? 0 : static_cast<size_t>(n)};
  }

private:
  unique_fd saved_stderr_;
  unique_fd read_end_;
};

/// Returns the text before the date in a log line of this *level*.
std::string prefix_of(spdlog::level::level_enum level) {
  spdlog::memory_buf_t line;
  log::line_format("n1")->format({"", level, "it happened"}, line);
  std::string text{line.data(), line.size()};
  return text.substr(0, text.find('-') - 4);
}

} // namespace

CAF_TEST(each line for the journal begins with its priority) {
  piped_stderr journal;
  CAF_CHECK(journal.print(log::level::warn, "one\n<6>two")
            == "<4>one\n<4><6>two\n");
  CAF_CHECK(prefix_of(spdlog::level::debug) == "<7>");
  CAF_CHECK(prefix_of(spdlog::level::info) == "<6>");
  CAF_CHECK(prefix_of(spdlog::level::warn) == "<4>");
  CAF_CHECK(prefix_of(spdlog::level::err) == "<3>");
}

CAF_TEST(a variable that names another stream changes nothing) {
  piped_stderr other{1};
  CAF_CHECK(other.print(log::level::error, "one\ntwo") == "one\ntwo\n");
  CAF_CHECK(prefix_of(spdlog::level::err).empty());
}
