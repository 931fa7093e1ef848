// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/checkpoint_file.hpp"

#include "actors/worker/kinds/small_file.hpp"
#include "files/attempt_files.hpp"
#include "runtime/task/task_context.hpp"

#include <sys/stat.h>

#include <system_error>
#include <utility>

namespace coppice {

namespace fs = std::filesystem;

namespace {

bool has_changed_since(const fs::path& file, int64_t at_ms) {
  struct stat info {};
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
/// the checkpoint in it. A snapshot that is missing has already been moved.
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
  return fs::path{taken} / checkpoint_entry;
}

} // namespace

bool is_large_checkpoint(const fs::path& path) {
  struct stat info {};
  return ::stat(path.c_str(), &info) == 0
         && (S_ISDIR(info.st_mode)
             || static_cast<uint64_t>(info.st_size) > max_checkpoint_bytes);
}

checkpoint_content read_checkpoint_files(const checkpoint_files& xs) {
  checkpoint_content out;
  for (auto& path : xs.paths) {
    if (path == xs.folder / snapshot_name) {
      if (auto taken = take_snapshot(path))
        out.large = taken.value();
      else
        out.problems.push_back(taken.error().message);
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
    auto bytes = read_small_file(path, max_checkpoint_bytes, xs.owner);
    if (!bytes) {
      out.problems.push_back(bytes.error().message);
      continue;
    }
    if (xs.named_ms == 0 || !has_changed_since(path, xs.named_ms))
      out.bytes = std::move(bytes.value());
    break;
  }
  return out;
}

} // namespace coppice
