// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/local_edits.hpp"

#include "files/file_scan.hpp"
#include "runtime/os/files.hpp"

#include <fcntl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <ctime>
#include <sstream>

namespace coppice {

namespace {

/// Its value is "TASK FETCHED_MS SIZE WRITTEN_NS".
constexpr auto fetch_mark = "user.coppice.fetched";

int64_t whole_ms_of(const timespec& x) {
  return int64_t{x.tv_sec} * 1'000 + x.tv_nsec / 1'000'000;
}

std::string link_target_at(int dir, const std::string& name) {
  std::array<char, PATH_MAX> text{};
  auto n = ::readlinkat(dir, name.c_str(), text.data(), text.size());
  return {text.data(), n < 0 ? 0 : static_cast<size_t>(n)};
}

/// Returns whether two files, or two links, in *dir* have the same content.
bool are_equal_at(int dir, const std::string& a, const std::string& b) {
  constexpr size_t part_bytes = 64 << 10;
  if (auto target = link_target_at(dir, a); !target.empty())
    return target == link_target_at(dir, b);
  constexpr auto flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
  const unique_fd x{::openat(dir, a.c_str(), flags)};
  const unique_fd y{::openat(dir, b.c_str(), flags)};
  for (uint64_t at = 0;; at += part_bytes) {
    auto ours = read_part(x.get(), at, part_bytes, a);
    auto theirs = read_part(y.get(), at, part_bytes, b);
    if (!ours || !theirs || ours.value() != theirs.value())
      return false;
    if (ours.value().size() < part_bytes)
      return true;
  }
}

} // namespace

std::optional<fetch_record> find_fetch_record(const std::filesystem::path& file,
                                              const struct stat& info) {
  std::array<char, 128> text{};
  ::lgetxattr(file.c_str(), fetch_mark, text.data(), text.size() - 1);
  fetch_record out;
  auto now = stamp_of(info);
  if (file_stamp then; std::istringstream{text.data()} >> out.task >> out.at_ms
                         >> then.size >> then.written_ns
                       && then.size == now.size
                       && then.written_ns == now.written_ns)
    return out;
  return std::nullopt;
}

bool local_edits::make_way(const entry_place& at,
                           const std::string& path) const {
  struct stat file{};
  if (::fstatat(at.dir, at.name.c_str(), &file, AT_SYMLINK_NOFOLLOW) != 0)
    return errno == ENOENT;
  // No file can replace a folder.
  if (S_ISDIR(file.st_mode) || !has_changed(at, path, file)
      || are_equal_at(at.dir, at.name, at.draft))
    return true;
  for (auto n = 1;; ++n) {
    auto suffix = ".local" + (n > 1 ? std::to_string(n) : "");
    auto copy = at.name + suffix;
    auto is_taken
      = ::fstatat(at.dir, copy.c_str(), &file, AT_SYMLINK_NOFOLLOW) == 0;
    if (is_taken && !are_equal_at(at.dir, at.name, copy))
      continue;
    if (!is_taken
        && ::renameat(at.dir, at.name.c_str(), at.dir, copy.c_str()) != 0)
      return false;
    on_kept(path, path + suffix);
    return true;
  }
}

bool local_edits::has_changed(const entry_place& at, const std::string& path,
                              const struct stat& file) const {
  auto stamp = stamp_of(file);
  if (auto fetch = find_fetch_record(folder / path, file);
      fetch && (fetch->task == task || fetch->at_ms <= submitted_ms))
    return false;
  // An input may have been edited between its upload and the submit.
  if (auto* sent = find_entry(inputs, path);
      sent && sent->kind() == proto::FileEntry::FILE
      && sent->written_ns() != stamp.written_ns)
    return true;
  struct stat draft{};
  if (!local_submit_ms
      || ::fstatat(at.dir, at.draft.c_str(), &draft, AT_SYMLINK_NOFOLLOW) != 0)
    return true;
  // Compare ages, because a file server has its own clock. The draft's ctime is
  // the present by that clock; local file systems use the coarse one.
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME_COARSE, &now);
  return whole_ms_of(draft.st_ctim) - whole_ms_of(file.st_ctim)
         < whole_ms_of(now) - *local_submit_ms;
}

void local_edits::mark_as_fetched(const manifest& xs) const {
  for (auto& x : xs) {
    if (x.kind() != proto::FileEntry::FILE)
      continue;
    auto text = task + ' ' + std::to_string(now_ms) + ' '
                + std::to_string(x.size()) + ' '
                + std::to_string(x.written_ns());
    ::lsetxattr((folder / x.path()).c_str(), fetch_mark, text.data(),
                text.size(), 0);
  }
}

} // namespace coppice
