// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/changed_inputs.hpp"

#include "files/attempt_files.hpp"
#include "files/object_reader.hpp"
#include "runtime/access/trust_concerns.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/input_update.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

constexpr std::string_view conflict_text
  = "both the command and the new input have changed ";

/// Returns whether *path*, or a folder above it, is left out of the outputs.
bool is_in_excluded(const proto::TaskFiles& files, std::filesystem::path path) {
  for (; !files.excludes().empty() && !path.empty(); path = path.parent_path())
    for (auto& pattern : files.excludes())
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
    auto one = cached_manifest(how, tree);
    if (!one)
      return one.error();
    out.insert(out.end(), one.value()->begin(), one.value()->end());
  }
  sort_manifest(out);
  return out;
}

std::vector<std::string> covered_patterns(const proto::CheckpointInfo& x,
                                          const proto::TaskFiles& files) {
  auto& resume = x.resume().empty() ? files.resume() : x.resume();
  std::vector<std::string> out{resume.begin(), resume.end()};
  // A checkpoint that a script saves itself contains no outputs.
  if (!resume.empty())
    out.insert(out.end(), x.outputs().begin(), x.outputs().end());
  return out;
}

std::vector<std::string> saved_patterns(const proto::TaskFiles& files) {
  proto::CheckpointInfo all;
  *all.mutable_outputs() = files.outputs();
  return covered_patterns(all, files);
}

bool is_covered_input(const proto::TaskFiles& files,
                      const std::vector<std::string>& patterns,
                      const std::string& path) {
  return std::ranges::any_of(patterns, [&](auto& pattern) {
    // Excluded outputs are not saved in a checkpoint.
    auto selects = [&](auto& x) { return is_selected(x, path); };
    return (selects(pattern) && std::ranges::count(files.resume(), pattern) > 0)
           || ((selects(pattern)
                || std::ranges::any_of(companions_of(pattern), selects))
               && !is_in_excluded(files, path));
  });
}

result<manifest> read_updated_checkpoint(const file_access& how,
                                         const proto::CheckpointHead& x,
                                         const proto::TaskFiles& files,
                                         std::vector<std::string>& updated) {
  auto saved = read_manifests(how, {x.tree()});
  if (!saved)
    return saved.error();
  auto& out = saved.value().front();
  auto& old = x.info().inputs();
  auto now = copied_trees(files);
  if (x.info().resume().empty() || std::ranges::equal(old, now))
    return std::move(out);
  auto before = read_merged_manifest(how, {old.begin(), old.end()});
  auto after = before ? read_merged_manifest(how, now) : before.error();
  if (!after)
    return after.error();
  auto patterns = covered_patterns(x.info(), files);
  auto done = update_inputs(
    {std::move(before.value()), std::move(after.value())}, work_entry,
    [&](auto& path) { return is_covered_input(files, patterns, path); }, out);
  if (!done.conflicts.empty())
    return error{ec::conflict,
                 std::string{conflict_text} + format_path_list(done.conflicts)
                   + "; send the old version, or drop the checkpoint with "
                     "'coppice retry --fresh'"};
  updated = std::move(done.updated);
  return std::move(out);
}

bool is_input_conflict(const error& x) {
  return x.message.starts_with(conflict_text);
}

result<> check_new_inputs(const file_access& how, proto::CheckpointHead x,
                          const files_change& change) {
  if (x.tree().empty() || change.before.resume().empty())
    return ok();
  // Without this record, no worker would update the checkpoint.
  auto is_of_older_worker = x.info().resume().empty();
  if (is_of_older_worker) {
    *x.mutable_info()->mutable_resume() = change.before.resume();
    for (auto& tree : copied_trees(change.before))
      x.mutable_info()->add_inputs(tree);
  }
  std::vector<std::string> updated;
  if (auto read = read_updated_checkpoint(how, x, change.after, updated); !read)
    return read.error();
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
