// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/output_guard.hpp"

#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <system_error>
#include <utility>

namespace coppice {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds shortest_pause{50};
constexpr milliseconds longest_pause{2'000};

/// Alignment of holes, so that they match disk blocks of any usual size.
constexpr uint64_t block = uint64_t{64} << 10;

uint64_t bytes_on_disk(const struct stat& x) {
  return static_cast<uint64_t>(x.st_blocks) * 512;
}

/// Returns whether the disk of *file* has less than *reserve* bytes free.
bool is_scarce(const std::filesystem::path& file, uint64_t reserve) {
  std::error_code err;
  auto disk = std::filesystem::space(file, err);
  return !err && disk.available < reserve;
}

/// Cuts out everything but the first and the last *rest* bytes.
void cut_middle(const std::filesystem::path& file, uint64_t size,
                uint64_t rest) {
  auto from = (rest + block - 1) / block * block;
  auto to = (size - std::min(size, rest)) / block * block;
  if (from >= to)
    return;
  unique_fd fd{::open(file.c_str(), O_WRONLY | O_CLOEXEC)};
  // Without support for holes the output stays whole until the command ends.
  if (fd)
    static_cast<void>(
      ::fallocate(fd.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                  static_cast<off_t>(from), static_cast<off_t>(to - from)));
}

} // namespace

output_guard::output_guard(std::filesystem::path file,
                           const output_limits& limits)
  : file_(std::move(file)),
    limits_(limits),
    pause_(shortest_pause) {
  // nop
}

milliseconds output_guard::look() {
  struct stat now{};
  if (::stat(file_.c_str(), &now) != 0)
    return pause_ = std::min(pause_ * 2, longest_pause);
  auto size = static_cast<uint64_t>(now.st_size);
  auto limit = std::min(limits_.most_bytes, limits_.scarce_bytes);
  // Query the disk only if the file may be too large.
  if (bytes_on_disk(now) > limit && !is_scarce(file_, limits_.reserve_bytes))
    limit = limits_.most_bytes;
  if (bytes_on_disk(now) > limit)
    cut_middle(file_, size, limit / 4);
  auto grown = size - std::min(size, std::exchange(last_size_, size));
  pause_ = grown > limits_.scarce_bytes / 16
             ? shortest_pause
             : std::min(pause_ * 2, longest_pause);
  return pause_;
}

kept_part find_kept(int fd, uint64_t offset) {
  auto at = static_cast<off_t>(offset);
  auto from = ::lseek(fd, at, SEEK_DATA);
  if (from < 0)
    return {offset, offset};
  auto to = ::lseek(fd, from, SEEK_HOLE);
  return {static_cast<uint64_t>(from),
          static_cast<uint64_t>(std::max(from, to))};
}

} // namespace coppice
