// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/folder_takeover.hpp"

#include "actors/worker/folder_record.hpp"
#include "actors/worker/kept_folders.hpp"
#include "actors/worker/stable_path.hpp"
#include "files/changed_inputs.hpp"
#include "files/folder_reader.hpp"
#include "files/placed_inputs.hpp"
#include "files/restart_scan.hpp"
#include "files/unnamed_files.hpp"
#include "runtime/files/file_object.hpp"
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

/// Moves what a command without files has written into a working subfolder.
bool make_working_folder(const fs::path& folder,
                         const std::optional<file_owner>& owner) {
  auto draft = folder / ".coppice-work";
  return ::mkdir(draft.c_str(), 0755) == 0
         && (!owner || ::lchown(draft.c_str(), owner->user, owner->group) == 0)
         && std::ranges::all_of(
           entries_of(folder),
           [&](auto& x) {
             return is_internal_entry(x.filename().native())
                    || ::rename(x.c_str(), (draft / x.filename()).c_str()) == 0;
           })
         && ::rename(draft.c_str(), (folder / work_entry).c_str()) == 0;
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
        return real_path_of(folder) == folder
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
      && (!record->is_flat() || make_working_folder(old.folder, at.owner))
      && !fs::is_symlink(old.working_folder, ignored)
      && relocate_links(old.working_folder, record->working_folder(), at)
      && take(old, *record);
  fs::remove(old.folder / unstored_entry, ignored);
  if (is_done || !move_to_kept_folders(old.folder, from.back()))
    remove_folder(old.folder);
  return is_done;
}

bool has_content_of(const scanned_file& x, const proto::FileEntry& y) {
  if (x.entry.kind() != proto::FileEntry::FILE || x.entry.size() != y.size())
    return false;
  const unique_fd file{
    ::open(x.from.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC)};
  for (auto i = 0; i < y.chunks_size(); ++i)
    if (auto data
        = read_part(file.get(), static_cast<uint64_t>(i) * y.chunk_bytes(),
                    chunk_size(y, i), x.from);
        !data || !is_intact(y.chunks(i), data.value()))
      return false;
  return true;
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
          input && has_content_of(x, *input)) {
        *entry.mutable_chunks() = input->chunks();
        entry.set_chunk_bytes(input->chunk_bytes());
      }
  }
  auto patterns = saved_patterns(files);
  return update_inputs(
    inputs, work_entry,
    [&](auto& path) { return is_covered_input(files, patterns, path); }, local);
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

/// Moves all of *xs* but the inputs that `out.inputs` lists as updated.
bool move_entries(const scanned_files& xs, const placed_inputs& unchanged,
                  target_folder& to, taken_files& out) {
  return std::ranges::all_of(xs, [&](auto& x) {
    auto path = path_in_work(x.entry.path());
    if (std::ranges::binary_search(out.inputs.updated, path))
      return true;
    if (!unchanged.contains(path, x.stamp))
      out.overlaid.insert(std::move(path));
    return move_entry(x, to);
  });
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

taken_files
take_restart_files(const previous_folder& from, const attempt_context& at,
                   const proto::TaskFiles& files, const input_versions& inputs,
                   chunk_cache* cache) {
  taken_files out;
  consume(from, at, [&](auto& old, auto& record) {
    auto found = scan_restart_files(old, files, true);
    auto to = target_folder::open(at.folder, at.owner);
    if (!found || !to)
      return false;
    auto& xs = found.value();
    auto known = files;
    for (auto& tree : record.began_with().inputs())
      known.add_inputs()->set_tree(tree);
    out.left_behind = list_left_behind(old, known, cache, xs);
    if (auto digest = digest_restart_files(xs);
        digest == 0 || digest == record.initial_digest())
      return false;
    out.inputs = compare_inputs(inputs, files, xs);
    out.is_complete
      = out.inputs.conflicts.empty()
        && move_entries(xs, placed_inputs{old.folder}, to.value(), out);
    return out.is_complete && out.left_behind.empty();
  });
  return out;
}

} // namespace coppice
