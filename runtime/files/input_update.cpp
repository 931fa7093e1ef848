// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/input_update.hpp"

#include "runtime/files/file_paths.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

bool is_folder_entry(const proto::FileEntry* x) {
  return x && x->kind() == proto::FileEntry::FOLDER;
}

} // namespace

bool has_same_content(const proto::FileEntry* x, const proto::FileEntry* y) {
  if (!x || !y)
    return x == y;
  if (x->kind() != y->kind() || x->size() != y->size()
      || x->target() != y->target())
    return false;
  // Senders may split a large file into different chunks. Then only the
  // modification times can be compared.
  return x->chunks_size() == y->chunks_size()
             && (x->chunks_size() < 2 || x->chunk_bytes() == y->chunk_bytes())
           ? std::ranges::equal(x->chunks(), y->chunks())
           : x->written_ns() == y->written_ns();
}

std::set<std::string> changed_paths(const input_versions& x) {
  std::set<std::string> out;
  for (auto* side : {&x.before, &x.after})
    for (auto& entry : *side) {
      auto* old = find_entry(x.before, entry.path());
      auto* now = find_entry(x.after, entry.path());
      if (!has_same_content(old, now)
          || (!is_folder_entry(old) && old->mode() != now->mode()))
        out.insert(entry.path());
    }
  return out;
}

input_update
update_inputs(const input_versions& inputs, std::string_view folder,
              const std::function<bool(const std::string&)>& is_covered,
              manifest& checkpoint) {
  input_update out;
  std::set<std::string> removed;
  manifest added;
  for (auto& path : changed_paths(inputs)) {
    auto* old = find_entry(inputs.before, path);
    auto* now = find_entry(inputs.after, path);
    auto place = join_paths(folder, path);
    auto* saved = find_entry(checkpoint, place);
    // Keep a folder that is no longer an input: the command may have written
    // files in it.
    if (!is_covered(path) || (is_folder_entry(saved) && !now)
        || (!has_same_content(saved, old) && has_same_content(saved, now)))
      continue;
    if (!has_same_content(saved, old) || is_folder_entry(saved)) {
      out.conflicts.push_back(path);
      continue;
    }
    out.updated.push_back(path);
    if (now)
      added.emplace_back(*now).set_path(place);
    else
      removed.insert(place);
  }
  std::erase_if(checkpoint,
                [&](auto& x) { return removed.contains(x.path()); });
  std::ranges::move(added, std::back_inserter(checkpoint));
  sort_manifest(checkpoint);
  return out;
}

} // namespace coppice
