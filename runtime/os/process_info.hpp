// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

// The children and the open files of processes, according to proc(5).

namespace coppice {

/// Returns the children of *pid*, zombies included; none if it is gone.
std::vector<pid_t> children_of(pid_t pid);

/// Returns the children of the calling thread, faster than `children_of`.
std::vector<pid_t> own_children();

/// Returns *xs* and all their descendants, parents before their children.
std::vector<pid_t> with_descendants(std::vector<pid_t> xs);

/// Returns the paths of what *pid* has open for writing.
std::vector<std::string> files_written_by(pid_t pid);

} // namespace coppice
