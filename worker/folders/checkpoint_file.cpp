// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/checkpoint_file.hpp"

#include "files/folder_snapshot.hpp"
#include "files/internal_file.hpp"
#include "runtime/task/task_context.hpp"
#include "runtime/text/utf8.hpp"
#include "worker/folders/small_file.hpp"

#include <sys/stat.h>

#include <system_error>
#include <utility>

namespace coppice {

namespace fs = std::filesystem;

namespace {

bool has_changed_since(const fs::path& file, int64_t at_ms) {
  struct stat info{};
  return ::stat(file.c_str(), &info) == 0
         && info.st_mtim.tv_sec * 1'000 + info.st_mtim.tv_nsec / 1'000'000
              > at_ms;
}

/// Replaces the folder *taken* with the folder *fresh*, if *fresh* exists.
std::error_code replace_taken(const fs::path& fresh, const fs::path& taken) {
  std::error_code err;
  if (!fs::is_directory(fs::symlink_status(fresh, err)))
    return {};
  fs::remove_all(taken, err);
  if (!err)
    fs::rename(fresh, taken, err);
  return err;
}

/// Moves a snapshot to a path where the command cannot replace it, and returns
/// that path. A snapshot that is missing has already been moved.
result<fs::path> take_snapshot(const fs::path& path) {
  auto taken = path.string() + "-taken";
  auto fresh = path.string() + "-fresh";
  // A former incarnation may have died between the two steps.
  auto err = replace_taken(fresh, taken);
  if (!err)
    fs::rename(path, fresh, err);
  if (!err)
    err = replace_taken(fresh, taken);
  if (err && err != std::errc::no_such_file_or_directory)
    return error{ec::system_failure,
                 "cannot move " + path.string() + ": " + err.message()};
  return fs::path{taken};
}

/// Reads the copy of a small file that is the only change in the working
/// folder.
void read_only_change(std::optional<uid_t> owner, checkpoint_content& out) {
  auto list = folder_snapshot::read(out.large / snapshot_list_entry, owner);
  if (!list.is_only_change)
    return;
  auto bytes = read_small_file(out.large / "0", max_checkpoint_bytes, owner);
  if (!bytes)
    return;
  out.bytes = std::move(bytes.value());
  out.named = std::move(list.named);
  out.large.clear();
}

/// Turns the small file *path* into a checkpoint of the whole folder, unless
/// the command has changed nothing else.
void add_working_folder(const checkpoint_files& xs, const fs::path& path,
                        checkpoint_content& out) {
  if (auto list = list_snapshot(
        {xs.at, *xs.rules, placed_inputs{xs.at.folder}, {}, path});
      list && list.value().is_only_change && !xs.at.rank) {
    out.named = std::move(list.value().named);
    return;
  }
  out.bytes.reset();
  out.large = path;
}

} // namespace

bool is_large_checkpoint(const fs::path& path) {
  struct stat info{};
  return ::stat(path.c_str(), &info) == 0
         && (S_ISDIR(info.st_mode)
             || static_cast<uint64_t>(info.st_size) > max_checkpoint_bytes);
}

checkpoint_content read_checkpoint_files(const checkpoint_files& xs) {
  checkpoint_content out;
  auto& folder = xs.at.folder;
  auto owner = scan_rules_for(xs.at).owner;
  if (xs.rules)
    out.kind = large_checkpoint_kind::named_and_folder;
  fs::path source;
  for (auto& path : xs.paths) {
    source = path;
    if (path == folder / refusal_name) {
      out.problems.push_back(
        clean_utf8(read_internal_file(path, owner), 1'024));
      continue;
    }
    if (auto is_captured = path == folder / moment_entry;
        is_captured || path == folder / snapshot_name) {
      auto taken = take_snapshot(path);
      if (!taken) {
        out.problems.push_back(taken.error().message);
        break;
      }
      source = taken.value();
      out.large = is_captured ? source : source / checkpoint_entry;
      if (is_captured) {
        out.kind = large_checkpoint_kind::captured;
        if (!xs.at.rank)
          read_only_change(owner, out);
      }
      break;
    }
    // A folder is not accepted here, because its files could be from different
    // moments.
    if (std::error_code err;
        is_large_checkpoint(path) && !fs::is_directory(path, err)) {
      if (xs.named_ms == 0 || !has_changed_since(path, xs.named_ms))
        out.large = path;
      break;
    }
    auto bytes = read_small_file(path, max_checkpoint_bytes, owner);
    if (!bytes) {
      out.problems.push_back(bytes.error().message);
      continue;
    }
    if (xs.named_ms == 0 || !has_changed_since(path, xs.named_ms))
      out.bytes = std::move(bytes.value());
    if (out.bytes && xs.rules
        && (xs.at.rank
            || (path != folder / late_change_name
                && !path.string().starts_with(
                  (folder / only_change_name).string()))))
      add_working_folder(xs, path, out);
    break;
  }
  // The size belongs to the newest file, as it was when the command named it.
  if (out.problems.empty() && source != folder / late_change_name
      && !has_changed_since(source, xs.output_ms))
    out.output_bytes = xs.output_bytes;
  return out;
}

} // namespace coppice
