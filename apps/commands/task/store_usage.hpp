// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <string>

// The forms of the command `files` that are about the store's room.

namespace coppice {

/// Prints how much the store has, and of which products.
exit_code show_store(context& ctx, bool json);

/// Frees the outputs of a task, and reports how much that is.
exit_code free_outputs(context& ctx, const std::string& id, bool json);

} // namespace coppice
