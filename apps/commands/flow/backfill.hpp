// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

namespace coppice {

/// Runs a flow for each due time of its trigger in a range of days.
result<action> prepare_backfill(const arguments& args);

/// Reads the parameters of a run from the command line.
result<> read_parameters(const arguments& args, proto::StartFlowRequest& out);

} // namespace coppice
