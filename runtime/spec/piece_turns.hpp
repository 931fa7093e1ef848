// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

// What `each`, `piece_name` and `reuse` mean in the spec of a job.

namespace coppice {

/// Returns whether the leader decides on each piece of this job of a run.
bool has_piece_turns(const proto::TaskSpec& x);

/// Checks that *name* can be a folder, and a part of a task's path.
/// @returns `invalid_argument` with a sentence that begins with the name.
result<> check_piece_name(std::string_view name);

/// Returns the name of a piece; empty if *split* has no `piece_name`.
/// @param item Ignored if the job has no items.
/// @returns `invalid_argument` if a field is missing or the name is unusable.
result<std::string> piece_name_of(const proto::Split& split, uint32_t number,
                                  std::string_view item);

/// Gives the `is_each` inputs of a piece the trees of its sources.
void give_sources(
  proto::TaskSpec& piece,
  const google::protobuf::RepeatedPtrField<proto::PieceSource>& sources);

/// Returns whether a command gets a variable that differs between runs or
/// pieces. With `reuse`, only if its script, command or `env` has that name.
bool gets_variable(const proto::TaskSpec& x, std::string_view name);

/// Checks `reuse` and `piece_name`.
/// @returns `invalid_argument`, as `check_spec` does.
result<> check_reuse(const proto::TaskSpec& x);
result<> check_name_template(const proto::TaskSpec& x);

/// Refuses what only the job of a run may have.
/// @returns `invalid_argument`, as `check_spec` does.
result<> check_outside_flow(const proto::TaskSpec& x);

} // namespace coppice
