// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <cstdint>
#include <string>

// Compares a run with the current definition of its flow, and updates the run
// to that definition for `coppice retry --latest`.

namespace coppice {

/// Stored definitions of flows and triggers.
using definition_list
  = google::protobuf::RepeatedPtrField<proto::DefinitionRow>;

/// Returns the definitions in a `FlowsReply`.
definition_list definitions_in(const proto::Reply& x);

/// Returns a hash of the flows in a run. The order of jobs does not count.
uint64_t digest_of(const proto::FlowRun& x);

/// Returns a warning for a user who retries a run whose flow has changed; empty
/// if the flow has not changed.
std::string warn_of_change(const proto::RunOrigin& x,
                           const definition_list& latest);

/// Returns the spec of a run with the latest definitions. The run keeps its
/// key, time, event, parameters and replacements, and each job keeps its
/// position, which is its id.
/// @returns `conflict` if that is impossible; the text says what to do.
result<proto::TaskSpec> renew_run(const proto::TaskSpec& run,
                                  const definition_list& latest);

/// Returns whether a job may keep its checkpoint, pieces or nested jobs,
/// although its spec changes.
bool may_keep_progress(proto::TaskSpec before, proto::TaskSpec now);

/// Returns whether a job could use its progress at all: it has the same kind,
/// the same pieces, and the same way to save.
bool has_same_shape(const proto::TaskSpec& before, const proto::TaskSpec& now);

} // namespace coppice
