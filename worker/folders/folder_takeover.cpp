// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/folder_takeover.hpp"

#include "files/changed_inputs.hpp"
#include "files/copies/readonly_inputs.hpp"
#include "files/folder_reader.hpp"
#include "files/placed_inputs.hpp"
#include "files/rank_parts.hpp"
#include "files/restart_scan.hpp"
#include "files/tree_placer.hpp"
#include "files/unnamed_files.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "worker/folders/folder_record.hpp"
#include "worker/folders/kept_folders.hpp"
#include "worker/folders/stable_path.hpp"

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
  for_each_below(folder, [&](auto& name, auto& info, int) {
    if (!S_ISLNK(info.st_mode))
      return;
    const fs::path path{name};
    auto target = fs::read_symlink(path, err);
    for (auto& top : old_paths)
      if (top.is_absolute()
          && (target / "").native().starts_with((top / "").native())) {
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

/// Claims the previous attempt's folder, and calls *take* with it and with its
/// record. What is left is removed if *take* returns true, and otherwise kept.
bool consume(const previous_folder& from, const attempt_context& at,
             const std::function<bool(const attempt_context&,
                                      const proto::FolderRecord&)>& take) {
  // The rename keeps the folder from being pruned. Pruning removes the record
  // first.
  auto old = at;
  old.folder /= ".coppice-previous";
  old.working_folder = old.folder / work_entry;
  if (!make_folders(at.folder) || std::ranges::none_of(from, [&](auto& x) {
        auto folder = follow_takeover(x);
        return real_path_of(folder) == folder.native()
               && ::rename(folder.c_str(), old.folder.c_str()) == 0;
      }))
    return false;
  auto record = read_record(old.folder);
  remove_record(old.folder);
  std::error_code ignored;
  // Sync the removal of the record, so that a power cut cannot bring it back
  // for files that have changed.
  auto is_done
    = record && (!record->is_synced() || sync_folder(old.folder))
      && !fs::is_symlink(old.working_folder, ignored)
      && relocate_links(old.working_folder, record->working_folder(), at)
      && take(old, *record);
  fs::remove(old.folder / unstored_entry, ignored);
  if (is_done)
    fs::rename(old.folder / began_entry, at.folder / began_entry, ignored);
  if (is_done || !move_to_kept_folders(old.folder, from.back()))
    remove_folder(old.folder);
  return is_done;
}

bool has_content_of(const scanned_file& x, const proto::FileEntry& y) {
  if (x.entry.kind() != proto::FileEntry::FILE || x.entry.size() != y.size())
    return false;
  const unique_fd file{
    ::open(x.from.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  auto chunks = chunks_of(y);
  return count_same_chunks(file.get(), chunks) == chunks.size();
}

/// Does for local files what `update_inputs` does for a stored checkpoint.
input_update compare_inputs(const input_versions& inputs,
                            const proto::TaskFiles& files,
                            const scanned_files& xs) {
  auto changed = changed_paths(inputs);
  manifest local;
  for (auto& x : xs) {
    auto path = path_in_work(x.entry.path());
    if (!changed.contains(path))
      continue;
    auto& entry = local.emplace_back(x.entry);
    entry.set_written_ns(-1); // Without chunks, it then equals no input.
    for (auto* side : {&inputs.before, &inputs.after})
      if (auto* input = find_entry(*side, path);
          input && has_content_of(x, *input))
        copy_chunks(*input, entry);
  }
  auto part = saved_part(files);
  return update_inputs(
    inputs, work_entry,
    [&](auto& path) { return is_covered_input(part, path); }, local);
}

} // namespace

std::optional<proto::FolderRecord> peek_record(const previous_folder& from) {
  for (auto& folder : from)
    if (auto x = read_record(folder))
      return x;
  return std::nullopt;
}

bool take_working_folder(const previous_folder& from,
                         const attempt_context& at) {
  return consume(from, at, [&](auto& old, auto&) {
    return ::rename(old.working_folder.c_str(), at.working_folder.c_str()) == 0;
  });
}

taken_files take_restart_files(const previous_folder& from,
                               const attempt_context& at,
                               const proto::TaskFiles& files,
                               const input_versions& inputs) {
  taken_files out;
  consume(from, at, [&](auto& old, auto& record) {
    auto found = scan_working_folder(old, files);
    if (!found)
      return false;
    auto& xs = found.value();
    if (auto digest = digest_restart_files(xs);
        !at.rank && (digest == 0 || digest == record.initial_digest()))
      return false;
    out.inputs = compare_inputs(inputs, files, xs);
    if (!out.inputs.conflicts.empty())
      return false;
    for (auto& path : drop_readonly_links(old, xs))
      remove_readonly_link(at, path);
    std::erase_if(xs, [&](auto& x) {
      return std::ranges::binary_search(out.inputs.updated,
                                        path_in_work(x.entry.path()));
    });
    for (const placed_inputs unchanged{old.folder}; auto& x : xs)
      if (!unchanged.contains(x))
        out.overlaid.insert(path_in_work(x.entry.path()));
    return out.is_complete = move_files(xs, at.folder, at.owner);
  });
  return out;
}

} // namespace coppice
