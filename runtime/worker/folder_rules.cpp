// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/folder_rules.hpp"

#include "runtime/files/file_paths.hpp"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// A disk with less free space counts as full.
constexpr uint64_t min_free_bytes = uint64_t{1} << 20;

uint64_t hash_command(const proto::TaskSpec& spec) {
  return stable_hash(spec.idempotency_key() + canonical_bytes(spec.exec())) | 1;
}

/// Returns whether an output is in a folder that was saved as a whole.
bool is_in_restart_files(const proto::CheckpointInfo& x,
                         const std::string& output) {
  return std::ranges::any_of(x.resume(), [&](auto& y) {
    return !has_wildcards(y) && is_selected(y, tidy_path(output));
  });
}

} // namespace

uint64_t work_id_of(proto::TaskSpec spec) {
  keep_only_result_fields(spec);
  // The exclude patterns are already reflected in the inputs.
  spec.mutable_exec()->mutable_files()->clear_excludes();
  return hash_command(spec);
}

uint64_t older_work_id_of(proto::TaskSpec spec) {
  spec.mutable_exec()->clear_limits();
  spec.mutable_exec()->clear_resources();
  return hash_command(spec);
}

bool is_intact(const proto::FolderRecord& x, std::string_view boot_id) {
  return x.work_id() != 0
         && (x.is_synced() || (!boot_id.empty() && x.boot_id() == boot_id));
}

google::protobuf::RepeatedPtrField<std::string>
outputs_missing_in(const proto::CheckpointInfo& x,
                   const proto::TaskFiles& files) {
  google::protobuf::RepeatedPtrField<std::string> out;
  for (auto& pattern : files.outputs())
    if (std::ranges::count(x.outputs(), pattern) == 0
        && !is_in_restart_files(x, pattern))
      *out.Add() = pattern;
  return out;
}

bool record_warning(const std::string& text,
                    google::protobuf::RepeatedPtrField<std::string>& xs) {
  constexpr int max_warnings = 3;
  auto clean = clean_utf8(text, 600);
  // Each attempt refers to its own folder. Such repeats must not fill the list.
  auto subject
    = [](std::string_view x) { return x.substr(0, x.find(" (see ")); };
  auto is_new = std::ranges::count(xs, subject(clean), subject) == 0;
  if (is_new && xs.size() < max_warnings)
    xs.Add(std::move(clean));
  else if (is_new && xs.size() == max_warnings)
    xs.Add("its log has more warnings");
  return is_new;
}

void add_folder_warnings(const proto::FolderRecord& x,
                         proto::FinishCommand::Item& end) {
  auto add = [&](const std::string& text) {
    end.mutable_warning()->append((end.warning().empty() ? "" : "; ") + text);
  };
  std::string names;
  for (auto& pattern : x.missing_outputs())
    names += (names.empty() ? "" : ", ") + in_quotes(pattern);
  if (!names.empty())
    add("its outputs may be incomplete: it resumed from a checkpoint without "
        "what earlier attempts had written to "
        + names);
  std::ranges::for_each(x.warnings(), add);
}

bool may_keep_folder(const proto::TaskSpec& spec,
                     std::chrono::nanoseconds ran) {
  auto& env = spec.exec().env();
  auto is_one_of_many
    = env.contains("COPPICE_PIECE") || env.contains("COPPICE_CALLS");
  return spec.has_exec() && spec.exec().folder().empty()
         && (!is_one_of_many || ran >= std::chrono::seconds{10});
}

proto::FolderRecord first_record_of(const proto::TaskSpec& spec) {
  proto::FolderRecord out;
  if (!spec.exec().folder().empty())
    return out;
  out.set_is_flat(!has_files(spec.exec()));
  // Only a change makes a flat folder useful, so its id need not match any.
  out.set_work_id(out.is_flat() ? 2 : work_id_of(spec));
  if (out.is_flat())
    return out;
  auto& files = spec.exec().files();
  *out.mutable_outputs() = files.outputs();
  *out.mutable_began_with()->mutable_resume() = files.resume();
  for (auto& tree : copied_trees(files))
    out.mutable_began_with()->add_inputs(std::move(tree));
  return out;
}

folder_part reusable_part(const proto::FolderRecord& x,
                          const proto::ExecPayload& next,
                          folder_relation relation) {
  proto::TaskFiles old;
  *old.mutable_outputs() = x.outputs();
  *old.mutable_resume() = x.began_with().resume();
  // A command that did not write an output must run again, unless the name of
  // that output was corrected.
  if (x.has_success() && relation.is_same_work)
    return x.lacks_outputs()
               && std::ranges::equal(x.outputs(), next.files().outputs())
             ? folder_part::nothing
             : folder_part::success;
  auto follows_change
    = relation.is_changed && (x.has_began_with() || x.is_flat());
  auto is_wanted
    = !x.needs_change()
        ? relation.is_same_work || follows_change
        : follows_change
            && (renames_saved_files(old, next.files())
                || (!x.is_saved() && resume_period(next).count() > 0));
  return resumes(next) && is_wanted ? folder_part::restart_files
                                    : folder_part::nothing;
}

void update_record_outputs(const proto::TaskFiles& files,
                           proto::FolderRecord& x) {
  proto::FolderRecord added;
  for (auto& pattern : files.outputs())
    if (x.has_resumed() && !is_in_restart_files(x.began_with(), pattern)
        && std::ranges::count(x.outputs(), pattern) == 0)
      added.add_missing_outputs(pattern);
  if (x.has_success())
    add_folder_warnings(added, *x.mutable_success());
  auto& missing = *x.mutable_missing_outputs();
  missing.erase(
    std::remove_if(missing.begin(), missing.end(),
                   [&](auto& pattern) {
                     return std::ranges::count(files.outputs(), pattern) == 0;
                   }),
    missing.end());
  missing.MergeFrom(added.missing_outputs());
  *x.mutable_outputs() = files.outputs();
  x.clear_lacks_outputs();
}

bool is_disk_full(const disk_usage& x) {
  return x.free_bytes < min_free_bytes || !x.has_free_inodes;
}

bool has_filled_disk(const disk_usage& x, uint64_t own_bytes,
                     uint64_t free_at_start) {
  // On a disk that was nearly full, any command would write the last bytes.
  return 2 * own_bytes > std::max(free_at_start, x.size_bytes / 100);
}

command_origin origin_of_adopted(const proto::AttemptNote& x) {
  command_origin out{.record = x.record()};
  if (x.has_taken_over())
    out.taken_over = x.taken_over();
  // An earlier version of Coppice started the command, and its checkpoints did
  // not include outputs.
  if (!x.has_record() && x.resumed_bytes() >= 0)
    *out.record.mutable_missing_outputs() = x.spec().exec().files().outputs();
  return out;
}

} // namespace coppice
