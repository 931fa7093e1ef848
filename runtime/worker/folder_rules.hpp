// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/worker/command_step.hpp"

#include <cstdint>
#include <string>
#include <string_view>

// What the record of a folder says, and when it can be trusted.

namespace coppice {

/// Returns `FolderRecord::work_id` for a task; never 0.
uint64_t work_id_of(proto::TaskSpec spec);

/// Returns whether the files of a folder are as its command left them. After a
/// power cut, files that were not synced may be empty.
/// @param boot_id That of this machine; empty if it is not known.
bool is_intact(const proto::FolderRecord& x, std::string_view boot_id);

/// Returns the patterns of the outputs that a checkpoint does not cover.
google::protobuf::RepeatedPtrField<std::string>
outputs_missing_in(const proto::CheckpointInfo& x,
                   const proto::TaskFiles& files);

/// Adds a warning to a success if outputs of earlier attempts are missing.
void warn_of_missing_outputs(const proto::FolderRecord& x,
                             proto::FinishCommand::Item& end);

command_origin origin_of_adopted(const proto::AttemptNote& x);

} // namespace coppice
