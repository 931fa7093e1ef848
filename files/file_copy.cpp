// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/file_copy.hpp"

#include "runtime/os/unique_fd.hpp"
#include "runtime/text/spelling.hpp"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace coppice {

result<> copy_scanned(const scanned_file& x, const std::filesystem::path& to,
                      const std::function<void()>& on_part) {
  auto failure = [&] {
    return error{ec::system_failure, "cannot copy " + in_quotes(x.from.string())
                                       + ": " + std::strerror(errno)};
  };
  const error changed{ec::conflict, in_quotes(x.from.string())
                                      + " changed while it was read"};
  // If it has become a pipe since, the open must not wait.
  unique_fd in{::open(x.from.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  if (!in)
    return errno == ENOENT ? changed : failure();
  auto is_unchanged = [&] {
    struct stat facts {};
    return ::fstat(in.get(), &facts) == 0 && stamp_of(facts) == x.stamp;
  };
  if (!is_unchanged())
    return changed;
  unique_fd out{
    ::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!out)
    return failure();
  for (uint64_t at = 0; at < x.entry.size();) {
    on_part();
    auto part = std::min<uint64_t>(x.entry.size() - at, 16 << 20);
    auto n = ::copy_file_range(in.get(), nullptr, out.get(), nullptr, part, 0);
    if (n < 0 && errno != ENOSPC) // Such as between file systems.
      n = ::sendfile(out.get(), in.get(), nullptr, part);
    if (n < 0)
      return failure();
    if (n == 0)
      break;
    at += static_cast<uint64_t>(n);
  }
  if (!restore_attributes(out.get(), x.entry))
    return failure();
  return is_unchanged() ? result<>{ok()} : changed;
}

} // namespace coppice
