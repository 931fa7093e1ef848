// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <string>

namespace coppice {

/// Says why a task waits or has ended, as a clause.
const char* describe(proto::Reason x) noexcept;

/// Like `describe`, but empty where that adds nothing to the state of the task.
std::string reason_text(proto::Reason x);

/// The same for the reason of a task, with what else the task tells about it.
std::string reason_text(const proto::Task& x);

} // namespace coppice
