// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/commands/flow/start_request.hpp"

namespace coppice {

/// Prints for each job what a new run would reuse, and what it would run.
/// Stores the inputs, but starts nothing.
exit_code dry_run(context& ctx, const start_options& x, bool json);

} // namespace coppice
