// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/metrics/access_log.hpp"

#include "gateway/http/blocked_signals.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <condition_variable>
#include <mutex>
#include <string>
#include <system_error>
#include <utility>

namespace coppice::api {

namespace {

/// Minimum time between two warnings about the same file.
constexpr auto warning_interval = std::chrono::minutes{1};

/// A file that is reopened by name after log rotation.
class rotated_file {
public:
  explicit rotated_file(std::filesystem::path name) : name_(std::move(name)) {}

  /// Writes the lines, and removes from *text* what was written.
  /// @returns errno, or 0.
  int append(std::string_view& text) {
    if (!is_open_file_at_path() && !reopen())
      return errno;
    // Terminate a partial line left by a full disk, so that it does not corrupt
    // the next line.
    if (std::string_view end = "\n"; is_in_line_ && !write(end))
      return errno;
    return write(text) ? 0 : errno;
  }

  const std::filesystem::path& name() const noexcept {
    return name_;
  }

private:
  bool is_open_file_at_path() const {
    struct stat named{};
    struct stat opened{};
    return fd_ && ::stat(name_.c_str(), &named) == 0
           && ::fstat(fd_.get(), &opened) == 0 && named.st_dev == opened.st_dev
           && named.st_ino == opened.st_ino;
  }

  bool reopen() {
    fd_.reset();
    is_in_line_ = false;
    auto flags = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOCTTY;
    fd_ = unique_fd{::open(name_.c_str(), flags, 0640)};
    return static_cast<bool>(fd_);
  }

  bool write(std::string_view& text) {
    while (!text.empty()) {
      auto n = ::write(fd_.get(), text.data(), text.size());
      if (n <= 0)
        return false;
      is_in_line_ = text[static_cast<size_t>(n) - 1] != '\n';
      text.remove_prefix(static_cast<size_t>(n));
    }
    return true;
  }

  std::filesystem::path name_;
  unique_fd fd_;
  /// Whether the last write ended in the middle of a line.
  bool is_in_line_ = false;
};

} // namespace

struct access_log::writer {
  enum class phase : uint8_t { running, stopping, ended };

  writer(std::filesystem::path name, const access_log_limits& x)
    : limits(x),
      file(std::move(name)) {
    // nop
  }

  void run() {
    // The first write has no lines; it only checks that the file can be opened.
    std::string lines;
    do {
      write(lines);
      lines.clear();
    } while (take(lines));
  }

  /// Waits for more lines.
  /// @returns False if no more will come.
  bool take(std::string& lines) {
    std::unique_lock guard{mutex};
    changed.wait_for(guard, limits.pause, [&] { return at != phase::running; });
    changed.wait(guard,
                 [&] { return at != phase::running || !waiting.empty(); });
    lines.swap(waiting);
    if (!lines.empty())
      return true;
    at = phase::ended;
    changed.notify_all();
    return false;
  }

  void write(std::string_view lines) {
    auto failure = file.append(lines);
    dropped += static_cast<uint64_t>(std::ranges::count(lines, '\n'));
    auto now = std::chrono::steady_clock::now();
    if ((failure == 0 && dropped == reported_drops) || now < next_warning)
      return;
    next_warning = now + warning_interval;
    reported_drops = dropped;
    if (failure != 0)
      log::warn("cannot write the access log {}: {}; requests are served, but "
                "not logged",
                file.name().string(), std::generic_category().message(failure));
    else
      log::warn("the access log {} is missing {} lines: its disk was too slow, "
                "or failed",
                file.name().string(), reported_drops);
  }

  const access_log_limits limits;
  std::atomic<uint64_t> dropped = 0;

  // Guarded by the mutex, which is never held while the disk is used.
  std::mutex mutex;
  std::condition_variable changed;
  std::string waiting;
  phase at = phase::running;

  // Used by the thread only.
  rotated_file file;
  uint64_t reported_drops = 0;
  std::chrono::steady_clock::time_point next_warning{};
};

access_log::access_log(std::filesystem::path file,
                       const access_log_limits& limits)
  : writer_(std::make_shared<writer>(std::move(file), limits)) {
  http::blocked_signals guard;
  if (run_in_own_thread([x = writer_] { x->run(); }))
    return;
  writer_->at = writer::phase::ended;
  log::error("cannot start a thread for the access log {}; requests are "
             "served, but not logged",
             writer_->file.name().string());
}

access_log::~access_log() {
  auto& x = *writer_;
  std::unique_lock guard{x.mutex};
  if (x.at == writer::phase::running)
    x.at = writer::phase::stopping;
  x.changed.notify_all();
  if (!x.changed.wait_for(guard, x.limits.last_write,
                          [&] { return x.at == writer::phase::ended; }))
    log::warn(
      "the access log {} may be missing its last lines: its disk is too slow",
      x.file.name().string());
}

void access_log::add(std::string_view line) {
  auto& x = *writer_;
  std::lock_guard guard{x.mutex};
  if (x.at != writer::phase::running
      || x.waiting.size() + line.size() > x.limits.waiting_bytes) {
    ++x.dropped;
    return;
  }
  if (x.waiting.empty())
    x.changed.notify_all();
  x.waiting += line;
}

uint64_t access_log::dropped() const noexcept {
  return writer_->dropped;
}

} // namespace coppice::api
