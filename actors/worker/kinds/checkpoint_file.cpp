// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/kinds/checkpoint_file.hpp"

#include "actors/worker/kinds/small_file.hpp"
#include "runtime/task/task_context.hpp"

#include <sys/stat.h>

#include <utility>

namespace coppice {

namespace {

bool has_changed_since(const std::filesystem::path& file, int64_t at_ms) {
  struct stat facts {};
  return ::stat(file.c_str(), &facts) == 0
         && facts.st_mtim.tv_sec * 1'000 + facts.st_mtim.tv_nsec / 1'000'000
              > at_ms;
}

} // namespace

checkpoint_content read_checkpoint_files(const checkpoint_files& xs) {
  checkpoint_content out;
  for (auto& path : xs.paths) {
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
