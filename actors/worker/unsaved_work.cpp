// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/unsaved_work.hpp"

#include "actors/worker/last_words.hpp"
#include "files/folder_reader.hpp"

#include <algorithm>
#include <vector>

namespace coppice {

namespace {

std::vector<std::filesystem::path>
folders_in(const std::filesystem::path& dir) {
  std::vector<std::filesystem::path> out;
  std::error_code err;
  for (std::filesystem::directory_iterator i{dir, err}, end; !err && i != end;
       i.increment(err))
    out.push_back(i->path());
  return out;
}

} // namespace

bool has_unstored_outputs(const node_config& x) {
  for (auto& shard : folders_in(x.worker.user.empty() ? x.data.dir / "work"
                                                      : x.work_folder()))
    for (auto* place : {"attempts", "kept"})
      for (auto& attempt : folders_in(shard / place))
        if (std::error_code ignored;
            std::filesystem::exists(attempt / unstored_entry, ignored))
          return true;
  return false;
}

bool has_unreported_ends(const node_config& x) {
  return std::ranges::any_of(folders_in(x.data.dir / "work"), [](auto& shard) {
    return !read_last_words(shard).empty();
  });
}

} // namespace coppice
