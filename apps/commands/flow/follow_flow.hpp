// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <string>

namespace coppice {

/// Shows the progress of each job of a run, through changes of leader. At the
/// end, prints how many pieces ran, were reused and failed. If the run has
/// succeeded, fetches the outputs of the jobs whose files no job takes into
/// *folder*. Prints only to standard error.
/// @returns `work_failed` if the run has not succeeded.
exit_code follow_flow(context& ctx, const std::string& id,
                      const std::string& folder);

} // namespace coppice
