// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/unsaved_work.hpp"

#include "files/folder_reader.hpp"
#include "runtime/os/folder_walk.hpp"
#include "worker/folders/folder_record.hpp"
#include "worker/folders/last_words.hpp"

#include <algorithm>
#include <vector>

namespace coppice {

bool has_unstored_outputs(const node_config& x) {
  for (auto& shard : entries_of(x.attempts_folder()))
    for (auto* place : {"attempts", "kept"})
      for (auto& attempt : entries_of(shard / place))
        if (std::error_code ignored;
            std::filesystem::exists(attempt / unstored_entry, ignored))
          return true;
  return false;
}

bool has_unreported_ends(const node_config& x) {
  return std::ranges::any_of(entries_of(x.data.dir / "work"), [](auto& shard) {
    return !read_last_words(shard).empty();
  });
}

std::string describe_unsaved_work(const node_config& x) {
  if (has_unreported_ends(x))
    return "unreported results";
  for (auto& shard : entries_of(x.attempts_folder())) {
    if (!shard.filename().native().starts_with("shard-"))
      continue;
    if (!entries_of(shard / "attempts").empty())
      return "running commands";
    for (auto& folder : entries_of(shard / "kept"))
      if (auto y = read_record(folder);
          y && !y->is_saved() && !y->lacks_outputs())
        return y->has_success() ? "unsaved outputs" : "unsaved restart files";
  }
  return {};
}

} // namespace coppice
