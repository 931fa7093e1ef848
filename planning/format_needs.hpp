// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/service.pb.h"
#include "proto/task.pb.h"

#include <cstdint>

namespace coppice {

/// The format that the tables must have before they take something. A manager
/// that does not know it would ignore the fields that it adds.
struct format_need {
  uint32_t format = 0;   ///< 0 if any will do.
  const char* what = ""; ///< The feature that needs it, in a user's words.
};

/// Returns the newest format that any part of *x* needs.
format_need format_needed_by(const proto::TaskSpec& x);
format_need format_needed_by(const proto::DefinitionCommand& x);
format_need format_needed_by(const proto::ServiceSpec& x);

} // namespace coppice
