// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/hash_cache.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <sys/vfs.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <fstream>

namespace coppice {

namespace {

constexpr uint64_t inodes_per_shard = 1'024;

constexpr std::chrono::days unused_shard_lifetime{30};

/// Two changes within one tick of the file system's clock get the same ctime.
constexpr std::chrono::seconds longest_ctime_tick{2};

/// A program that has mapped a file can change a page without a new ctime,
/// until the kernel has written that page back.
constexpr std::chrono::minutes longest_dirty_time{1};

std::string cached_path_of(const file_stamp& x) {
  return std::to_string(x.inode) + ' ' + std::to_string(x.changed_ns);
}

/// The kernel grants a read lease only if nobody has the file open for writing.
bool has_no_writer(const std::filesystem::path& file) {
  const unique_fd fd{::open(file.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  // If a writer comes, the default signal would end this process.
  return fd && ::fcntl(fd.get(), F_SETSIG, SIGURG) == 0
         && ::fcntl(fd.get(), F_SETLEASE, F_RDLCK) == 0;
}

} // namespace

bool has_reliable_times(const std::filesystem::path& file) {
  // ext4, XFS, Btrfs, ZFS, F2FS and overlayfs.
  constexpr std::array<uint32_t, 6> types{0xEF53,     0x58465342, 0x9123683E,
                                          0x2FC12FC1, 0xF2F52010, 0x794C7630};
  struct statfs info{};
  return ::statfs(file.c_str(), &info) == 0
         && std::ranges::contains(types, static_cast<uint32_t>(info.f_type));
}

const proto::FileEntry* hash_cache::find(const scanned_file& x) {
  auto& stamp = x.stamp;
  if (how_.folder.empty() || stamp.changed_ns == 0)
    return nullptr;
  auto [device, is_new] = reliable_devices_.try_emplace(stamp.device);
  if (is_new)
    device->second = how_.is_reliable(x.from);
  auto age
    = std::chrono::milliseconds{how_.now_ms - stamp.changed_ns / 1'000'000};
  if (!device->second || age <= longest_ctime_tick)
    return nullptr;
  auto& entries = shard_of(stamp).by_inode;
  auto known = entries.find(stamp.inode);
  auto is_known = known != entries.end()
                  && known->second.path() == cached_path_of(stamp)
                  && known->second.size() == x.entry.size()
                  && known->second.written_ns() == stamp.written_ns;
  if (is_known || age > longest_dirty_time || has_no_writer(x.from))
    settled_[{stamp.device, stamp.inode}] = stamp;
  return is_known ? &known->second : nullptr;
}

void hash_cache::add(const scanned_file& x, const proto::FileEntry& read) {
  // If the file has changed since `find`, this stamp will never match again.
  auto found = settled_.extract({x.stamp.device, x.stamp.inode});
  if (!found)
    return;
  auto& to = shard_of(found.mapped());
  auto& entry = to.by_inode[x.stamp.inode] = read;
  entry.set_path(cached_path_of(found.mapped()));
  to.is_changed = true;
}

bool hash_cache::has_spared(const scanned_file& x) const {
  return settled_.contains({x.stamp.device, x.stamp.inode});
}

void hash_cache::save() {
  auto has_new_file = false;
  for (auto& [name, x] : shards_) {
    if (!std::exchange(x.is_changed, false))
      continue;
    if (std::exchange(x.is_new, false) && !std::exchange(has_new_file, true)
        && make_folders(how_.folder.parent_path()))
      ::mkdir(how_.folder.c_str(), 0700);
    proto::FilePage page;
    for (auto& [inode, entry] : x.by_inode)
      *page.add_entries() = entry;
    // The hash exposes a file that a crash or another writer has torn.
    auto data = page.SerializeAsString();
    std::ofstream{how_.folder / name, std::ios::binary}
      << object_id(object_kind::page, data) << '\n'
      << data;
  }
  if (has_new_file)
    remove_unused_files();
}

hash_cache::shard& hash_cache::shard_of(const file_stamp& x) {
  auto [i, is_first_use]
    = shards_.try_emplace(std::to_string(x.device) + '-'
                          + std::to_string(x.inode / inodes_per_shard));
  auto& out = i->second;
  if (!is_first_use)
    return out;
  auto file = how_.folder / i->first;
  auto bytes = read_file(file);
  auto cut = bytes ? bytes.value().find('\n') : std::string::npos;
  if (cut == std::string::npos)
    return out;
  auto id = bytes.value().substr(0, cut);
  auto data = bytes.value().substr(cut + 1);
  proto::FilePage page;
  if (id != object_id(object_kind::page, data) || !page.ParseFromString(data))
    return out;
  for (auto& entry : *page.mutable_entries())
    if (auto inode = leading_number<uint64_t>(entry.path()))
      out.by_inode[*inode] = std::move(entry);
  out.is_new = false;
  ::utimensat(AT_FDCWD, file.c_str(), nullptr, 0);
  return out;
}

void hash_cache::remove_unused_files() const {
  auto limit
    = std::filesystem::file_time_type::clock::now() - unused_shard_lifetime;
  std::error_code err;
  for (std::filesystem::directory_iterator i{how_.folder, err}, end;
       !err && i != end; i.increment(err))
    if (std::error_code ignored; i->last_write_time(ignored) < limit)
      std::filesystem::remove(i->path(), ignored);
}

} // namespace coppice
