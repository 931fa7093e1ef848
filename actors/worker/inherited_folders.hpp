// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/worker/executor_files.hpp"
#include "actors/worker/last_words.hpp"
#include "runtime/worker/kept_attempt.hpp"

#include <future>
#include <map>
#include <vector>

// How the folders of attempts pass to later attempts and incarnations. All
// functions block on the disk.

namespace coppice {

/// Gives the attempt *to* links to the folder and the log of a command.
result<> link_takeover(const attempt_paths& paths, const attempt_key& from,
                       const attempt_key& to);

/// Returns the attempts that have such links, by those that started the
/// commands.
std::map<attempt_key, attempt_key> read_takeovers(const attempt_paths& paths);

/// Moves the folders of an earlier incarnation out of the way, so that new ones
/// can be made at once, and begins to kill the processes that it has left.
/// @param adopted Attempts whose folders stay.
/// @param ends What is known to have become of the others.
/// @returns A future for the end of that killing; invalid if there is none.
std::shared_future<void>
retire_attempt_folders(const attempt_paths& paths,
                       const std::vector<attempt_key>& adopted,
                       const last_words& ends);

reusable_folders find_reusable_folders(const attempt_paths& paths);

} // namespace coppice
