// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/folder_reader.hpp"

#include "files/attempt_files.hpp"
#include "runtime/batch.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/files.hpp"
#include "runtime/text/spelling.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace coppice {

namespace {

error cannot_read_entry(std::string_view path, const std::string& why) {
  return {ec::not_found,
          "cannot read " + in_quotes(path.empty() ? "." : path) + ": " + why};
}

/// Opens what is at *path* below *top*, without following any link.
unique_fd open_below(const unique_fd& top, std::string_view path) {
  constexpr auto flags
    = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
  unique_fd at{::openat(top.get(), ".", flags)};
  for (auto& name : std::filesystem::path{path})
    if (at)
      at = unique_fd{::openat(at.get(), name.c_str(), flags)};
  return at;
}

/// @returns `nullopt` for anything but a file, a folder or a link.
std::optional<proto::FileEntry> entry_of(const struct stat& info) {
  proto::FileEntry out;
  out.set_mode(info.st_mode & 0777);
  if (S_ISREG(info.st_mode)) {
    out.set_size(static_cast<uint64_t>(info.st_size));
    out.set_written_ns(stamp_of(info).written_ns);
  } else if (S_ISDIR(info.st_mode) || S_ISLNK(info.st_mode)) {
    out.set_kind(S_ISDIR(info.st_mode) ? proto::FileEntry::FOLDER
                                       : proto::FileEntry::LINK);
  } else {
    return std::nullopt;
  }
  return out;
}

std::optional<proto::FileEntry> entry_at(int dir, const std::string& name) {
  struct stat info{};
  if (::fstatat(dir, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
    return std::nullopt;
  auto out = entry_of(info);
  if (out && out->kind() == proto::FileEntry::LINK) {
    std::array<char, PATH_MAX> target{};
    auto n = ::readlinkat(dir, name.c_str(), target.data(), target.size());
    if (n <= 0)
      return std::nullopt;
    out->set_target(target.data(), static_cast<size_t>(n));
  }
  return out;
}

result<proto::FolderReply> list_entries(unique_fd fd,
                                        const proto::FolderRequest& x) {
  auto close_dir = [](DIR* open) { ::closedir(open); };
  std::unique_ptr<DIR, decltype(close_dir)> dir{::fdopendir(fd.get())};
  if (!dir)
    return cannot_read_entry(x.path(), std::strerror(errno));
  auto own = fd.release();
  auto hides = x.path().empty() && !x.has_files();
  // Keep only the first names in sort order, to bound memory for huge folders.
  constexpr size_t most_names = 4'096;
  std::set<std::string> names;
  proto::FolderReply out;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nobody else has this stream.
  while (auto* found = ::readdir(dir.get())) {
    if (std::string name = found->d_name;
        name > x.after() && name != "." && name != ".."
        && !(hides && is_internal_entry(name)))
      names.insert(std::move(name));
    if (names.size() > most_names) {
      names.erase(std::prev(names.end()));
      out.set_has_more(true);
    }
  }
  batch_room room{{most_names, folder_part_bytes / 2}};
  for (auto& name : names) {
    auto entry = entry_at(own, name);
    if (!entry)
      continue;
    entry->set_path(join_paths(x.path(), name));
    if (!room.take(entry->ByteSizeLong())) {
      out.set_has_more(true);
      break;
    }
    *out.add_entries() = std::move(*entry);
  }
  return out;
}

result<proto::FolderReply> read_data(const unique_fd& fd, uid_t owner,
                                     std::string_view path, uint64_t offset) {
  struct stat info{};
  if (!fd || ::fstat(fd.get(), &info) != 0)
    return cannot_read_entry(path, std::strerror(errno));
  if (!S_ISREG(info.st_mode))
    return cannot_read_entry(path, "it is not a regular file");
  // The file may be a hard link to a file that only the node may read.
  if (owner != ::geteuid() && info.st_uid != owner)
    return cannot_read_entry(path, "it does not belong to worker.user");
  auto data = read_part(fd.get(), offset, folder_part_bytes, path);
  if (!data)
    return cannot_read_entry(path, data.error().message);
  // Stat after reading, so that the reply reveals any change during the read.
  ::fstat(fd.get(), &info);
  proto::FolderReply out;
  *out.add_entries() = entry_of(info).value_or(proto::FileEntry{});
  out.set_data(std::move(data.value()));
  return out;
}

} // namespace

bool is_internal_entry(std::string_view name) {
  return name == ".script" || name == "checkpoint-wanted"
         || name.starts_with(".coppice-");
}

result<proto::FolderReply> read_folder(const std::filesystem::path& folder,
                                       proto::FolderRequest x) {
  if (!x.path().empty() && !is_inner_path(x.path()))
    return error{ec::invalid_argument,
                 in_quotes(x.path()) + " is not a path inside the folder"};
  unique_fd top{::open(folder.c_str(), O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  struct stat info{};
  if (!top || ::fstat(top.get(), &info) != 0)
    return cannot_read_entry("", std::strerror(errno));
  // A command with `--folder` has no such subfolder.
  if (auto work = entry_at(top.get(), work_entry);
      work && work->kind() == proto::FileEntry::FOLDER)
    x.set_has_files(true);
  auto fd
    = open_below(top, join_paths(x.has_files() ? work_entry : "", x.path()));
  if (x.has_offset())
    return read_data(fd, info.st_uid, x.path(), x.offset());
  if (!fd)
    return cannot_read_entry(x.path(), std::strerror(errno));
  auto out = list_entries(std::move(fd), x);
  if (!out || !x.path().empty() || !x.after().empty())
    return out;
  auto note = read_data(open_below(top, unstored_entry), ::geteuid(),
                        unstored_entry, 0);
  if (proto::TaskFiles files;
      note && files.ParseFromString(note.value().data()))
    *out.value().mutable_unstored() = std::move(files);
  return out;
}

} // namespace coppice
