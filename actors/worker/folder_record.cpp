// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/folder_record.hpp"

#include "actors/worker/kinds/small_file.hpp"
#include "files/target_folder.hpp"
#include "runtime/os/files.hpp"
#include "runtime/worker/folder_rules.hpp"

#include <unistd.h>

#include <string>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr auto record_file_name = ".coppice-record";

constexpr size_t max_record_bytes = size_t{1} << 20;

const std::string& own_boot_id() {
  static const auto id = [] {
    auto text = read_file("/proc/sys/kernel/random/boot_id");
    return text ? text.value() : std::string{};
  }();
  return id;
}

} // namespace

void write_record(const std::filesystem::path& folder, proto::FolderRecord x) {
  x.set_boot_id(own_boot_id());
  if (x.work_id() != 0
      && !write_small_file(folder / record_file_name, x.SerializeAsString()))
    remove_record(folder);
}

void remove_record(const std::filesystem::path& folder) {
  ::unlink((folder / record_file_name).c_str());
}

std::optional<proto::FolderRecord>
read_record(const std::filesystem::path& folder) {
  auto bytes
    = read_small_file(folder / record_file_name, max_record_bytes, ::geteuid());
  proto::FolderRecord out;
  if (!bytes || !out.ParseFromString(bytes.value())
      || !is_intact(out, own_boot_id()))
    return std::nullopt;
  return out;
}

result<>
sync_recorded_folders(const std::vector<std::filesystem::path>& folders) {
  std::vector<std::pair<std::filesystem::path, proto::FolderRecord>> unsynced;
  for (auto& folder : folders)
    if (auto x = read_record(folder); x && !x->is_synced())
      unsynced.emplace_back(folder, std::move(*x));
  if (unsynced.empty())
    return ok();
  auto disk = target_folder::open(unsynced.front().first.parent_path(), {});
  if (auto done = disk ? disk.value().sync() : disk.error(); !done)
    return done;
  for (auto& [folder, x] : unsynced) {
    x.set_is_synced(true);
    write_record(folder, std::move(x));
  }
  return disk.value().sync();
}

std::filesystem::path follow_takeover(const std::filesystem::path& path) {
  std::error_code err;
  auto target = std::filesystem::read_symlink(path, err);
  return err || target.has_parent_path()
           ? path
           : path.parent_path() / target.filename();
}

} // namespace coppice
