// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/service.pb.h"

#include <cstdint>
#include <string>

// How the row of a service goes from one revision to the next, from
// `deploys_format` on.

namespace coppice::state_machine {

bool is_same_spec(const proto::ServiceSpec& x, const proto::ServiceSpec& y);

/// Makes *spec* the next revision. Running instances are kept if they are
/// compatible with it; otherwise a deploy begins.
void revise(proto::ServiceRow& row, const proto::ServiceSpec& spec);

/// Begins a deploy of the current spec, as the next revision.
void redeploy(proto::ServiceRow& row);

void finish_deploy(proto::ServiceRow& row);

/// Rolls back to the last good revision, but never makes the service public
/// again.
/// @pre The deploy has a last good revision.
void give_up_deploy(proto::ServiceRow& row, const std::string& why,
                    int64_t date_ms);

} // namespace coppice::state_machine
