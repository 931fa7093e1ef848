// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/folder_takeover.hpp"

#include "actors/worker/folder_record.hpp"
#include "actors/worker/stable_path.hpp"
#include "files/restart_scan.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <functional>

namespace fs = std::filesystem;

namespace coppice {

namespace {

/// Rewrites the absolute symlinks into the old working folder as relative
/// links.
bool relocate_links(const fs::path& folder, const fs::path& old_path,
                    const attempt_context& at) {
  auto& owner = at.owner;
  auto stable = stable_path_of(at.folder, at.key.task) / work_entry;
  std::error_code err;
  const std::array old_paths{old_path, fs::weakly_canonical(old_path, err),
                             stable, fs::weakly_canonical(stable, err)};
  std::vector<std::pair<fs::path, fs::path>> links;
  for_each_below(folder, [&](auto& path, auto& info, int) {
    auto target
      = S_ISLNK(info.st_mode) ? fs::read_symlink(path, err) : fs::path{};
    for (auto& top : old_paths)
      if ((target / "").native().starts_with((top / "").native())) {
        auto place = folder / target.lexically_relative(top);
        links.emplace_back(path, place.lexically_relative(path.parent_path()));
      }
  });
  return std::ranges::all_of(links, [&](auto& x) {
    auto* link = x.first.c_str();
    return ::unlink(link) == 0 && ::symlink(x.second.c_str(), link) == 0
           && (!owner || ::lchown(link, owner->user, owner->group) == 0);
  });
}

/// Claims the previous attempt's folder, calls *take* with its working folder
/// and its record, and then removes what is left.
bool consume(const previous_folder& from, const attempt_context& at,
             const std::function<bool(const fs::path&,
                                      const proto::FolderRecord&)>& take) {
  // The rename keeps the folder from being pruned. Pruning removes the record
  // first.
  auto claimed = at.folder / ".coppice-previous";
  if (!make_folders(at.folder) || std::ranges::none_of(from, [&](auto& x) {
        return ::rename(follow_takeover(x).c_str(), claimed.c_str()) == 0;
      }))
    return false;
  auto record = read_record(claimed);
  remove_record(claimed);
  // Sync the removal of the record, so that a power cut cannot bring it back
  // for files that have changed.
  auto is_done
    = record && (!record->is_synced() || sync_folder(claimed))
      && relocate_links(claimed / work_entry, record->working_folder(), at)
      && take(claimed / work_entry, *record);
  remove_folder(claimed);
  return is_done;
}

bool move_entry(const scanned_file& x, target_folder& to) {
  auto& path = x.entry.path();
  auto is_folder = x.entry.kind() == proto::FileEntry::FOLDER;
  auto slash = path.rfind('/');
  auto dir = to.enter(is_folder ? path : path.substr(0, slash));
  if (!dir)
    return false;
  if (is_folder)
    return ::chmod(x.from.c_str(), 0700) == 0
           && ::fchmod(dir.value(), x.entry.mode() | 0700) == 0;
  return ::renameat(AT_FDCWD, x.from.c_str(), dir.value(),
                    path.c_str() + slash + 1)
         == 0;
}

} // namespace

std::optional<proto::FolderRecord> peek_record(const previous_folder& from,
                                               uint64_t work_id) {
  for (auto& folder : from)
    if (auto x = read_record(folder); x && x->work_id() == work_id)
      return x;
  return std::nullopt;
}

bool take_working_folder(const previous_folder& from,
                         const attempt_context& at) {
  return consume(from, at, [&](auto& old, auto&) {
    return ::rename(old.c_str(), at.working_folder.c_str()) == 0;
  });
}

bool take_restart_files(const previous_folder& from, const attempt_context& at,
                        const proto::TaskFiles& files) {
  return consume(from, at, [&](auto& old, auto& record) {
    auto old_place = at;
    old_place.working_folder = old;
    auto found = scan_restart_files(old_place, files, true);
    auto digest = found ? digest_restart_files(found.value()) : 0;
    auto to = target_folder::open(at.folder, at.owner);
    return digest != 0 && digest != record.initial_digest() && to
           && std::ranges::all_of(
             found.value(), [&](auto& x) { return move_entry(x, to.value()); });
  });
}

} // namespace coppice
