// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/file_copy.hpp"

#include "files/file_changes.hpp"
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

/// Copies only the blocks that differ from the stored version.
bool copy_changes(int from, int to, const scanned_file& x,
                  const std::function<void()>& on_part) {
  auto& changes = *x.changes;
  changes.is_sparse_copy = true;
  auto step = changes.old_chunk_bytes();
  for (uint64_t at = 0; at < x.entry.size(); at += step) {
    on_part();
    auto chunk = chunk_at(at, step, x.entry.size());
    if (changes.has_old(chunk) && !changes.scan(from, chunk))
      return false;
    for (auto part : ranges_of(changes.blocks_to_store(chunk), chunk.size))
      if (!copy_range(from, to, at + part.offset, at + part.offset + part.size,
                      on_part))
        return false;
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
    struct stat info{};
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
  auto has_old = x.changes && x.changes->old_chunk_bytes() > 0;
  auto is_copied = is_clone
                   || (has_old && skip_bytes == 0
                         ? copy_changes(in.get(), out.get(), x, on_part)
                         : copy_range(in.get(), out.get(), skip_bytes,
                                      x.entry.size(), on_part));
  if (!is_copied
      || ::ftruncate(out.get(), static_cast<off_t>(x.entry.size())) != 0
      || !restore_attributes(out.get(), x.entry)) {
    auto why = failure();
    return is_unchanged() ? why : changed;
  }
  if (!is_unchanged())
    return changed;
  return is_clone ? 0 : skip_bytes;
}

} // namespace coppice
