// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Cancels tasks, and prints the outcome for each.
exit_code cancel_tasks(context& ctx, const std::vector<std::string>& ids,
                       bool json);

} // namespace coppice
