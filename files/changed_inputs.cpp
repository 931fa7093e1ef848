// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/changed_inputs.hpp"

#include "files/attempt_files.hpp"
#include "files/object_reader.hpp"
#include "runtime/access/trust_concerns.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/input_update.hpp"
#include "runtime/files/rank_merge.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

/// Returns whether *path*, or a folder above it, is excluded.
bool is_in_excluded(const proto::CheckpointInfo& x,
                    std::filesystem::path path) {
  for (; !x.excludes().empty() && !path.empty(); path = path.parent_path())
    for (auto& pattern : x.excludes())
      if (is_excluded(pattern, path))
        return true;
  return false;
}

std::string format_path_list(std::vector<std::string> xs) {
  for (auto& x : xs)
    x = in_quotes(x);
  return some_names(xs);
}

} // namespace

result<manifest> read_merged_manifest(const file_access& how,
                                      const std::vector<std::string>& trees) {
  manifest out;
  for (auto& tree : trees) {
    auto one = COPPICE_TRY(cached_manifest(how, tree));
    out.insert(out.end(), one->begin(), one->end());
  }
  sort_manifest(out);
  return out;
}

proto::CheckpointInfo saved_part(const proto::TaskFiles& files) {
  proto::CheckpointInfo out;
  *out.mutable_resume() = files.resume();
  if (std::ranges::count(files.resume(), ".") == 0) {
    out.add_resume(".");
    *out.mutable_excludes() = files.excludes();
  }
  return out;
}

proto::CheckpointInfo covered_part(const proto::CheckpointInfo& x,
                                   const proto::TaskFiles& files) {
  auto out = x;
  if (std::ranges::count(x.resume(), ".") > 0)
    return out;
  // Checkpoints of 0.13 and earlier have only restart files and outputs.
  if (x.resume().empty())
    *out.mutable_resume() = files.resume();
  if (std::ranges::count(out.resume(), ".") == 0)
    *out.mutable_excludes() = files.excludes();
  return out;
}

bool is_covered_input(const proto::CheckpointInfo& part,
                      const std::string& path) {
  auto is_saved = [&](const std::string& pattern) {
    return is_selected(pattern, path) && !is_in_excluded(part, path);
  };
  // The excludes do not apply to restart files.
  auto is_resumed = [&](const std::string& pattern) {
    return pattern == "." ? is_saved(pattern) : is_selected(pattern, path);
  };
  return std::ranges::any_of(part.resume(), is_resumed)
         || (!part.resume().empty()
             && std::ranges::any_of(part.outputs(), is_saved));
}

void repeat_named_files(const std::string& path, manifest& xs) {
  if (path.empty() || !stays_inside(path))
    return;
  auto place = join_paths(work_entry, tidy_path(path));
  const std::string_view top = checkpoint_entry;
  for (size_t i = 0, n = xs.size(); i < n; ++i)
    if (auto x = xs[i];
        x.kind() == proto::FileEntry::FILE && x.path().starts_with(top)) {
      x.set_path(place + x.path().substr(top.size()));
      xs.push_back(std::move(x));
    }
  sort_manifest(xs);
}

result<manifest>
read_updated_checkpoint(const file_access& how, const proto::CheckpointHead& x,
                        const proto::TaskFiles& files,
                        std::vector<std::string>& updated, uint32_t rank) {
  auto saved = COPPICE_TRY(read_manifests(how, {x.tree()}));
  auto& out = saved.front() = unpack_rank_files(rank, std::move(saved.front()));
  repeat_named_files(x.info().named().path(), out);
  auto& old = x.info().inputs();
  auto now = copied_trees(files);
  if (x.info().resume().empty() || std::ranges::equal(old, now))
    return std::move(out);
  auto before
    = COPPICE_TRY(read_merged_manifest(how, {old.begin(), old.end()}));
  auto after = COPPICE_TRY(read_merged_manifest(how, now));
  auto part = covered_part(x.info(), files);
  auto done = update_inputs(
    {std::move(before), std::move(after)}, work_entry,
    [&](auto& path) { return is_covered_input(part, path); }, out);
  if (!done.conflicts.empty())
    return error{ec::conflict,
                 "both the command and the new input have changed "
                   + format_path_list(done.conflicts)
                   + "; send the old version, or drop the checkpoint with "
                     "'coppice retry --fresh'"};
  updated = std::move(done.updated);
  return std::move(out);
}

bool is_input_conflict(const error& x) {
  return x.code == ec::conflict;
}

result<> check_new_inputs(const file_access& how, proto::CheckpointHead x,
                          const files_change& change) {
  if (x.tree().empty()
      || (change.before.resume().empty() && x.info().resume().empty()))
    return ok();
  // Without this record, no worker would update the checkpoint.
  auto is_of_older_worker = x.info().resume().empty();
  if (is_of_older_worker) {
    *x.mutable_info()->mutable_resume() = change.before.resume();
    for (auto& tree : copied_trees(change.before))
      x.mutable_info()->add_inputs(tree);
  }
  std::vector<std::string> updated;
  COPPICE_TRY(read_updated_checkpoint(how, x, change.after, updated));
  if (is_of_older_worker && !updated.empty())
    return error{
      ec::conflict,
      "the task's checkpoint was saved by an older version of Coppice, so "
        + format_path_list(updated)
        + " cannot be replaced in it; to drop the checkpoint, use "
          "'coppice retry --fresh'"};
  return ok();
}

} // namespace coppice
