// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"
#include "proto/command.pb.h"

#include <functional>
#include <string>

namespace coppice {

// An input that a change has replaced gets a new time, so that build tools do
// not take it for older than what was built from its earlier version.

/// Sets the earlier inputs of *out*, a folder that continues from *from*.
void inherit_inputs(const proto::CheckpointInfo& from, int64_t now_ns,
                    proto::CheckpointInfo& out);

/// Gives each input the time at which its content was last replaced. Blocks.
/// @param is_placed Whether the file at a path comes from the inputs. A copy in
///                  a checkpoint has its time already.
result<>
set_input_times(const file_access& how, const attempt_context& at,
                const proto::CheckpointInfo& folder,
                const std::function<bool(const std::string&)>& is_placed);

} // namespace coppice
