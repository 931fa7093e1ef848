// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/worker/command_step.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

// What the record of a folder says, and when it can be trusted.

namespace coppice {

/// Returns the hash that identifies a task's work (`FolderRecord::work_id`);
/// never 0.
uint64_t work_id_of(proto::TaskSpec spec);

/// Returns the work id as version 0.7 computed it, to recognise the folders of
/// that version.
uint64_t older_work_id_of(proto::TaskSpec spec);

/// Returns whether the files of a folder are as its command left them. After a
/// power cut, files that were not synced may be empty.
/// @param boot_id The machine's current boot id; empty if it is not known.
bool is_intact(const proto::FolderRecord& x, std::string_view boot_id);

/// Returns *x* with the excludes of *files*.
std::shared_ptr<const proto::TaskSpec>
with_excludes(proto::TaskSpec x, const proto::TaskFiles& files);

bool is_python_pool(const proto::TaskSpec& x);

/// Sets `saves_folder` and `undeclared`, unless the command is exempt from
/// them.
/// @param takes_undeclared See `Assignment`.
void choose_what_is_kept(const proto::TaskSpec& spec, bool takes_undeclared,
                         proto::FolderRecord& out);

/// Returns the record with which the folder of an attempt begins.
proto::FolderRecord first_record_of(const proto::TaskSpec& spec);

/// What an attempt takes from the folder of an earlier one.
enum class folder_part : uint8_t { nothing, restart_files, success };

/// How an attempt relates to the earlier one whose folder it may use.
struct folder_relation {
  /// Both have the same command, inputs and variables.
  bool is_same_work = false;

  /// The task was changed after the earlier attempt began.
  bool is_changed = false;
};

folder_part reusable_part(const proto::FolderRecord& x,
                          const proto::ExecPayload& next,
                          folder_relation relation);

struct disk_usage {
  uint64_t size_bytes = 0;
  uint64_t free_bytes = 0;
  bool has_free_inodes = true;
};

bool is_disk_full(const disk_usage& x);

/// Returns whether the files of an attempt are why its disk is full.
bool has_filled_disk(const disk_usage& x, uint64_t own_bytes,
                     uint64_t free_at_start);

command_origin origin_of_adopted(const proto::AttemptNote& x);

} // namespace coppice
