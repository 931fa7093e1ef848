// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/request/conversation.hpp"

#include <string>
#include <string_view>
#include <vector>

// A path names a task by its place in another: an id, then names of jobs and at
// most one piece, as in 3.1.13/price/5. A piece that has a name goes by that
// name, and never by its number. An id alone is a path, too.

namespace coppice {

/// Checks the form of a path.
/// @returns `ec::invalid_argument`
result<> check_task_path(std::string_view text);

/// Returns the name of a piece, or else its number.
std::string name_of_piece(const proto::Task& x);

/// Returns why the distributed job that users know as *job* has no piece
/// *name*.
/// @param undecided See `Pieces`.
error no_such_piece(const std::string& job, proto::TaskState state,
                    uint32_t undecided, const std::string& name);

/// Finds an id for each path, or why there is none; that may have the cause
/// `early_path`. It never lists all pieces, and asks nothing for an id alone.
/// @pre No reply refuses its request as a whole.
conversation<std::vector<result<std::string>>>
find_paths(std::vector<std::string> paths);

/// Returns the only task of a reply, or why there is none.
/// @param id The task that was asked for.
result<proto::Task> only_task(const proto::Reply& x, const std::string& id);

} // namespace coppice
