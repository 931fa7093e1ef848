// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/shell/history_file.hpp"

#include "runtime/os/unique_fd.hpp"

#include <fcntl.h>
#include <histedit.h>
#include <sys/file.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <memory>
#include <system_error>
#include <thread>

namespace coppice {

namespace {

/// Locks the history's folder; the file itself is replaced, so it cannot carry
/// a lock. Continues without the lock after a second, in case a suspended shell
/// holds it, or if the file system does not support locks.
unique_fd lock_history_folder(const std::filesystem::path& folder) {
  unique_fd fd{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  for (auto tries = 500; fd && tries > 0; --tries) {
    if (::flock(fd.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK)
      break;
    std::this_thread::sleep_for(std::chrono::milliseconds{2});
  }
  return fd;
}

} // namespace

result<> add_to_history(const std::filesystem::path& file,
                        const std::string& line) {
  auto fail = [&](std::error_code why) {
    return error{ec::system_failure, file.string() + ": " + why.message()};
  };
  std::error_code code;
  auto real = std::filesystem::weakly_canonical(file, code);
  if (code)
    return fail(code);
  if (std::filesystem::is_other(real, code))
    return ok();
  auto lock = lock_history_folder(real.parent_path());
  std::unique_ptr<History, decltype(&history_end)> lines{history_init(),
                                                         &history_end};
  if (!lines)
    return fail(std::make_error_code(std::errc::not_enough_memory));
  HistEvent event;
  history(lines.get(), &event, H_SETSIZE, max_history_lines);
  history(lines.get(), &event, H_LOAD, real.c_str());
  history(lines.get(), &event, H_ENTER, line.c_str());
  auto draft = real.string() + ".new";
  unique_fd fd{
    ::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
  auto* to = fd ? ::fdopen(fd.get(), "w") : nullptr;
  if (to == nullptr)
    return fail({errno, std::system_category()});
  static_cast<void>(fd.release());
  // libedit does not notice a full disk.
  auto is_whole
    = history(lines.get(), &event, H_SAVE_FP, to) >= 0 && std::ferror(to) == 0;
  if (std::fclose(to) != 0 || !is_whole
      || std::rename(draft.c_str(), real.c_str()) != 0)
    return fail({errno, std::system_category()});
  return ok();
}

} // namespace coppice
