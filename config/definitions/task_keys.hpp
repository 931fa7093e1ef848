// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/definitions/toml_reader.hpp"
#include "proto/task.pb.h"

namespace coppice {

/// Returns the keys that say how a task runs: the options of `coppice run`.
/// @param to Must outlive them.
toml_reader::key_readers task_options(toml_reader& in, proto::TaskSpec& to);

/// Returns the keys that say what a task runs.
/// @param to Must outlive them.
toml_reader::key_readers task_work(toml_reader& in, proto::TaskSpec& to);

/// Returns a key for a priority.
toml_reader::key_reader priority_key(toml_reader& in,
                                     std::function<void(int32_t)> set);

/// Returns whether any of the keys of `task_work` was set.
bool has_work(const proto::TaskSpec& x);

} // namespace coppice
