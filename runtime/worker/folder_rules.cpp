// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/folder_rules.hpp"

#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/worker/command_end.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// A disk with less free space counts as full.
constexpr uint64_t min_free_bytes = uint64_t{1} << 20;

uint64_t hash_command(const proto::TaskSpec& spec) {
  return stable_hash(spec.idempotency_key() + canonical_bytes(spec.exec())) | 1;
}

/// Returns whether a command is the program with which the Python package runs
/// functions; see sdk/python/coppice/_calls/template.py.
bool runs_python_calls(const proto::ExecPayload& x) {
  return x.argv_size() == 3 && x.argv(1) == ".coppice/call.py";
}

} // namespace

uint64_t work_id_of(proto::TaskSpec spec) {
  keep_only_result_fields(spec);
  // The exclude patterns are already reflected in the inputs.
  spec.mutable_exec()->mutable_files()->clear_excludes();
  // A retry may add this variable only to accept the outputs.
  if (accepts_stopped_writers(spec.exec()))
    spec.mutable_exec()->mutable_env()->erase(background_variable);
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

std::shared_ptr<const proto::TaskSpec>
with_excludes(proto::TaskSpec x, const proto::TaskFiles& files) {
  *x.mutable_exec()->mutable_files()->mutable_excludes() = files.excludes();
  return std::make_shared<proto::TaskSpec>(std::move(x));
}

bool is_python_pool(const proto::TaskSpec& x) {
  // A command with its own calls declares an output for their results.
  return runs_python_calls(x.exec()) && x.exec().files().outputs().empty();
}

void choose_what_is_kept(const proto::TaskSpec& spec, bool takes_undeclared,
                         proto::FolderRecord& out) {
  auto& x = spec.exec();
  // Calls of Python functions share a folder, and have values as their results.
  if (!x.folder().empty() || runs_python_calls(x))
    return;
  out.set_saves_folder(!resumes(x));
  if (takes_undeclared && x.files().outputs().empty() && x.nodes() == 0)
    out.set_undeclared(x.secrets().empty() && x.private_env().empty()
                         ? proto::FolderRecord::STORED
                         : proto::FolderRecord::REPORTED);
}

proto::FolderRecord first_record_of(const proto::TaskSpec& spec) {
  proto::FolderRecord out;
  if (!spec.exec().folder().empty())
    return out;
  // Only a change makes the folder of a command without files useful, so its id
  // need not match any.
  out.set_work_id(has_files(spec.exec()) ? work_id_of(spec) : 2);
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
  // A command that did not finish an output must run again, unless the name of
  // that output was corrected.
  auto is_unfinished
    = x.lacks_outputs()
      || (!x.stopped_writers().empty() && !accepts_stopped_writers(next));
  if (x.has_success() && relation.is_same_work)
    return is_unfinished
               && std::ranges::equal(x.outputs(), next.files().outputs())
             ? folder_part::nothing
             : folder_part::success;
  auto follows_change = relation.is_changed && x.has_began_with();
  auto is_wanted
    = !x.needs_change()
        ? relation.is_same_work || follows_change
        : follows_change
            && (renames_saved_files(old, next.files())
                || (!x.is_saved() && resume_period(next).count() > 0));
  return resumes(next) && is_wanted ? folder_part::restart_files
                                    : folder_part::nothing;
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
  return out;
}

} // namespace coppice
