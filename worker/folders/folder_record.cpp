// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/folder_record.hpp"

#include "files/target_folder.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/worker/folder_rules.hpp"
#include "worker/folders/small_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <string>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr auto record_file_name = ".coppice-record";

constexpr auto draft_file_name = ".coppice-record-new";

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
  if (x.work_id() == 0)
    return;
  // The old record stays until the new one is complete.
  auto draft = folder / draft_file_name;
  if (!write_small_file(draft, x.SerializeAsString())
      || ::rename(draft.c_str(), (folder / record_file_name).c_str()) != 0)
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
  auto first = std::ranges::find_if(folders, [](auto& folder) {
    auto x = read_record(folder);
    return x && !x->is_synced();
  });
  if (first == folders.end())
    return ok();
  auto disk = COPPICE_TRY(target_folder::open(first->parent_path(), {}));
  COPPICE_TRY(disk.sync());
  for (auto& path : folders) {
    // EXECUTOR_FILES may move the folder at any moment.
    const unique_fd fd{::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
    auto folder = "/proc/self/fd/" + std::to_string(fd.get());
    if (auto x = fd ? read_record(folder) : std::nullopt;
        x && !x->is_synced()) {
      x->set_is_synced(true);
      write_record(folder, std::move(*x));
    }
  }
  return disk.sync();
}

std::filesystem::path follow_takeover(const std::filesystem::path& path) {
  std::error_code err;
  auto target = std::filesystem::read_symlink(path, err);
  return err || target.has_parent_path()
           ? path
           : path.parent_path() / target.filename();
}

} // namespace coppice
