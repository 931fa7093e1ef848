// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/command.pb.h"
#include "proto/service.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <cstdint>

namespace coppice {

class tables;

/// The minimum format that the tables need before they accept a feature. A
/// manager that does not know the format would ignore the feature's fields.
struct format_need {
  uint32_t format = 0;   ///< 0 if any format works.
  const char* what = ""; ///< The feature that needs it, in a user's words.
};

/// Returns the format that *x* needs, if a leader may serve tables without it.
format_need format_needed_by(const proto::TaskSpec& x);
format_need format_needed_by(const proto::DefinitionCommand& x);
format_need format_needed_by(const proto::ServiceSpec& x);
format_need format_needed_by(const proto::Request& x);

/// Returns a human-readable error if some manager may not know *format* yet.
result<> expect_format(const tables& from, uint32_t format);

} // namespace coppice
