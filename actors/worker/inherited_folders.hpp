// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/worker/executor_files.hpp"
#include "runtime/worker/kept_attempt.hpp"
#include "worker/folders/last_words.hpp"

#include <future>
#include <map>
#include <vector>

// How the folders of attempts pass to later attempts and incarnations. All
// functions block on the disk.

namespace coppice {

/// Links the folder and the log of the attempt *to* to those of *from*, whose
/// command it takes over.
result<> link_takeover(const attempt_paths& paths, const attempt_key& from,
                       const attempt_key& to);

/// Maps each attempt that started a command to the latest attempt that has
/// taken the command over.
std::map<attempt_key, attempt_key> read_takeovers(const attempt_paths& paths);

/// Moves the folders of an earlier incarnation out of the way, so that new ones
/// can be made at once, and begins to kill the processes that it has left.
/// @param adopted Attempts whose folders stay.
/// @param ends The saved outcomes of the other attempts.
/// @returns A future that is ready once those processes are killed; invalid if
///          there is nothing to kill.
std::shared_future<void>
retire_attempt_folders(const attempt_paths& paths,
                       const std::vector<attempt_key>& adopted,
                       const last_words& ends);

reusable_folders find_reusable_folders(const attempt_paths& paths);

} // namespace coppice
