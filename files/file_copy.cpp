// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/file_copy.hpp"

#include "runtime/os/unique_fd.hpp"
#include "runtime/text/spelling.hpp"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace coppice {

namespace {

/// Copies from *at* up to *end*, or to the end of the file.
/// @returns False, with `errno`, if that fails.
bool copy_range(int from, int to, uint64_t at, uint64_t end,
                const std::function<void()>& on_part) {
  for (auto fd : {from, to})
    if (::lseek(fd, static_cast<off_t>(at), SEEK_SET) < 0)
      return false;
  while (at < end) {
    on_part();
    auto part = std::min<uint64_t>(end - at, 16 << 20);
    auto n = ::copy_file_range(from, nullptr, to, nullptr, part, 0);
    if (n < 0 && errno != ENOSPC) // Such as between file systems.
      n = ::sendfile(to, from, nullptr, part);
    if (n <= 0)
      return n == 0;
    at += static_cast<uint64_t>(n);
  }
  return true;
}

} // namespace

result<uint64_t>
copy_scanned(const scanned_file& x, const std::filesystem::path& to,
             const std::function<void()>& on_part, uint64_t skip_bytes) {
  auto failure = [&] {
    return error{ec::system_failure, "cannot copy " + in_quotes(x.from.string())
                                       + ": " + std::strerror(errno)};
  };
  const error changed{ec::conflict, in_quotes(x.from.string())
                                      + " changed while it was read"};
  // O_NONBLOCK: the file may have been replaced by a FIFO since the scan.
  unique_fd in{::open(x.from.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  if (!in)
    return errno == ENOENT ? changed : failure();
  auto is_unchanged = [&] {
    struct stat info {};
    return ::fstat(in.get(), &info) == 0
           && (x.stamp.matches(info) || x.has_grown_to(stamp_of(info)));
  };
  if (!is_unchanged())
    return changed;
  unique_fd out{
    ::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!out)
    return failure();
  auto is_clone = ::ioctl(out.get(), FICLONE, in.get()) == 0;
  if ((!is_clone
       && !copy_range(in.get(), out.get(), skip_bytes, x.entry.size(), on_part))
      || ::ftruncate(out.get(), static_cast<off_t>(x.entry.size())) != 0
      || !restore_attributes(out.get(), x.entry))
    return failure();
  if (!is_unchanged())
    return changed;
  return is_clone ? 0 : skip_bytes;
}

} // namespace coppice
