// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/files.hpp"

#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <system_error>
#include <thread>

namespace coppice {

error file_refusal(const std::filesystem::path& file, const char* what,
                   int code) {
  return {ec::storage_failure,
          "'" + file.string() + "' " + what + ": " + std::strerror(code)};
}

result<std::string> read_file(const std::filesystem::path& file) {
  // Not a stream: its buffer throws when read(2) fails, as it does for a
  // process that ends while we look at it.
  unique_fd fd{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!fd)
    return file_refusal(file, "cannot be opened", errno);
  std::string result;
  std::array<char, 4096> buffer;
  for (;;) {
    auto n = ::read(fd.get(), buffer.data(), buffer.size());
    if (n < 0 && errno == EINTR)
      continue;
    if (n < 0)
      return file_refusal(file, "cannot be read", errno);
    if (n == 0)
      return result;
    result.append(buffer.data(), static_cast<size_t>(n));
  }
}

result<> make_folders(const std::filesystem::path& dir) {
  // The usual case, without a look at each parent.
  if (::mkdir(dir.c_str(), 0777) == 0)
    return ok();
  std::error_code err;
  for (auto tries = 0; tries < 1'000; ++tries) {
    std::filesystem::create_directories(dir, err);
    // Somebody removed a parent, or *dir* itself after it was found to exist.
    if (err != std::errc::no_such_file_or_directory
        && err != std::errc::file_exists)
      break;
    // Gets out of step with whoever removes it.
    std::this_thread::sleep_for(std::chrono::microseconds{tries % 100});
  }
  if (!err)
    return ok();
  return error{ec::system_failure,
               "cannot create '" + dir.string() + "': " + err.message()};
}

bool file_contains(const std::filesystem::path& file, std::string_view text) {
  auto all = read_file(file);
  return all && all.value().contains(text);
}

result<std::string> read_part(int fd, uint64_t offset, size_t size,
                              const std::filesystem::path& file) {
  std::string out(size, '\0');
  size_t have = 0;
  while (have < size) {
    auto n = ::pread(fd, out.data() + have, size - have,
                     static_cast<off_t>(offset + have));
    if (n < 0 && errno != EINTR)
      return file_refusal(file, "cannot be read", errno);
    if (n == 0)
      break;
    have += static_cast<size_t>(std::max<ssize_t>(n, 0));
  }
  out.resize(have);
  return out;
}

result<> write_all(int fd, uint64_t offset, std::string_view bytes,
                   const std::filesystem::path& file) {
  while (!bytes.empty()) {
    auto n
      = ::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (n < 0 && errno == EINTR)
      continue;
    if (n < 0)
      return file_refusal(file, "cannot be written", errno);
    bytes.remove_prefix(static_cast<size_t>(n));
    offset += static_cast<uint64_t>(n);
  }
  return ok();
}

result<> sync_file(int fd, const std::filesystem::path& file) {
  return ::fsync(fd) == 0
           ? ok()
           : result<>{file_refusal(file, "cannot be synced", errno)};
}

result<> sync_folder(const std::filesystem::path& dir) {
  unique_fd fd{::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!fd)
    return file_refusal(dir, "cannot be opened", errno);
  return sync_file(fd.get(), dir);
}

result<> replace_file(const std::filesystem::path& file,
                      std::string_view bytes) {
  auto next = file.string() + ".tmp";
  unique_fd fd{
    ::open(next.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
  if (!fd)
    return file_refusal(next, "cannot be written", errno);
  auto done = write_all(fd.get(), 0, bytes, next);
  if (done)
    done = sync_file(fd.get(), next);
  if (!done) {
    ::unlink(next.c_str()); // It may have taken the last space on the disk.
    return done;
  }
  if (::rename(next.c_str(), file.c_str()) != 0)
    return file_refusal(file, "cannot be replaced", errno);
  return sync_folder(file.has_parent_path() ? file.parent_path() : ".");
}

} // namespace coppice
