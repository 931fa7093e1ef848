// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/fill/date_form.hpp"

#include <string>

namespace coppice {

/// Evaluates a date placeholder for the scheduled time of a run.
/// @returns The error of `zone_of`.
result<std::string> date_value(const proto::FlowRun& run, const date_form& x);

/// Like `date_value`, but a parameter called `date` or `time` replaces the
/// scheduled time.
/// @returns `invalid_argument` as well if that parameter is no date or time.
result<std::string> date_value_in_job(const proto::FlowRun& run,
                                      const date_form& x);

} // namespace coppice
