// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"

namespace coppice {

/// Copies into a command what the state machine must know about a spec, so that
/// it need not parse it.
/// @pre *x* is checked.
void describe_spec(const proto::TaskSpec& x, proto::SubmitCommand::Item& out);

} // namespace coppice
