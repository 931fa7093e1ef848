// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/command.pb.h"
#include "proto/service.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <cstdint>
#include <span>

namespace coppice {

class tables;

/// The minimum format that the tables need before they accept a feature. A
/// manager that does not know the format would ignore the feature's fields.
struct format_need {
  uint32_t format = 0;   ///< 0 if any format works.
  const char* what = ""; ///< The feature that needs it, in a user's words.
};

/// A feature of the newest format, and predicates that detect its use.
/// *in_task* is called for each task, including the jobs of flows and the tasks
/// of triggers.
struct format_row {
  const char* what;
  bool (*in_task)(const proto::TaskSpec&) = nullptr;
  bool (*in_change)(const proto::DefinitionCommand&) = nullptr;
  bool (*in_service)(const proto::ServiceSpec&) = nullptr;
  bool (*in_flow)(const proto::Flow&) = nullptr;
};

using format_rows = std::span<const format_row>;

/// Returns the features of the newest format that users can ask for.
format_rows newest_features();

/// Returns the format that *x* needs, if a leader may serve tables without it.
format_need format_needed_by(const proto::TaskSpec& x,
                             format_rows rows = newest_features());
format_need format_needed_by(const proto::DefinitionCommand& x,
                             format_rows rows = newest_features());
format_need format_needed_by(const proto::ServiceSpec& x,
                             format_rows rows = newest_features());
format_need format_needed_by(const proto::Request& x,
                             format_rows rows = newest_features());

/// Returns a human-readable error if some manager may not know *format* yet.
result<> expect_format(const tables& from, uint32_t format);

} // namespace coppice
