// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

namespace coppice {

/// Sets the defaults that depend on other options. Call it after all options
/// and the kind are set.
void complete_options(proto::TaskSpec& x);

} // namespace coppice
