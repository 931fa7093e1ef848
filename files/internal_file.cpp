// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/internal_file.hpp"

#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <utility>

namespace coppice {

result<> write_internal_file(const std::filesystem::path& path,
                             std::string_view bytes) {
  auto draft = path.native() + '-' + std::to_string(::getpid());
  ::unlink(draft.c_str());
  const unique_fd file{
    ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  auto done = file && ::fchmod(file.get(), 0644) == 0
                ? write_all(file.get(), 0, bytes, path)
                : file_refusal(path, "cannot be created", errno);
  if (done && ::rename(draft.c_str(), path.c_str()) != 0)
    done = file_refusal(path, "cannot be replaced", errno);
  if (!done)
    ::unlink(draft.c_str());
  return done;
}

std::string read_internal_file(const std::filesystem::path& path,
                               std::optional<uid_t> owner) {
  constexpr off_t max_bytes = off_t{1} << 30;
  const unique_fd file{
    ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  struct stat info{};
  if (!file || ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode)
      || (owner && info.st_uid != *owner) || info.st_size > max_bytes)
    return {};
  auto out = read_part(file.get(), 0, static_cast<size_t>(info.st_size), path);
  return out ? std::move(out.value()) : std::string{};
}

} // namespace coppice
