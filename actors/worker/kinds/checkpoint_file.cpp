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

namespace {

bool has_changed_since(const std::filesystem::path& file, int64_t at_ms) {
  struct stat facts {};
  return ::stat(file.c_str(), &facts) == 0
         && facts.st_mtim.tv_sec * 1'000 + facts.st_mtim.tv_nsec / 1'000'000
              > at_ms;
}

/// Moves a snapshot to where the command no longer replaces it. If there is
/// none, it has been moved before.
std::filesystem::path take_snapshot(const std::filesystem::path& path) {
  auto taken = path.string() + "-taken";
  auto fresh = path.string() + "-fresh";
  std::error_code err;
  // One step at a time, so that an incarnation that adopts it can go on.
  for (auto i = 0; i < 2; ++i) {
    if (i == 1)
      std::filesystem::rename(path, fresh, err);
    if (!std::filesystem::is_directory(
          std::filesystem::symlink_status(fresh, err)))
      continue;
    std::filesystem::remove_all(taken, err);
    std::filesystem::rename(fresh, taken, err);
  }
  return std::filesystem::path{taken} / checkpoint_entry;
}

} // namespace

bool is_large_checkpoint(const std::filesystem::path& path) {
  struct stat facts {};
  return ::stat(path.c_str(), &facts) == 0
         && (S_ISDIR(facts.st_mode)
             || static_cast<uint64_t>(facts.st_size) > max_checkpoint_bytes);
}

checkpoint_content read_checkpoint_files(const checkpoint_files& xs) {
  checkpoint_content out;
  for (auto& path : xs.paths) {
    if (path == xs.folder / snapshot_name) {
      out.large = take_snapshot(path);
      break;
    }
    // The files of a folder would be from different moments.
    if (std::error_code err; is_large_checkpoint(path)
                             && !std::filesystem::is_directory(path, err)) {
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
