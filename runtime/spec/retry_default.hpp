// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"

#include <string>

// A new command runs once if it fails, and the leader records that in its spec.
// Specs without that record were stored under an earlier default, and keep it.

namespace coppice {

/// Returns whether a command is not retried when it fails by itself.
bool runs_once(const proto::RetryPolicy& x);

/// Records the default in a spec, if that is a command.
/// @param encoded The bytes that *x* was parsed from.
void record_retry_default(const proto::TaskSpec& x, std::string& encoded);

/// Records the default in the commands of the flows and triggers that *x* puts,
/// and also that their runs have no time limit by default.
void record_defaults(proto::DefinitionCommand& x);

/// Returns whether two specs are equal, apart from what only follows from the
/// default under which each was stored. Replicas must agree on the result.
bool equals_across_defaults(proto::TaskSpec stored, proto::TaskSpec x);

} // namespace coppice
