// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <string>

// The forms of `coppice files` that show or free space in the file store.

namespace coppice {

/// Prints the size of the file store, in total and for each product.
exit_code show_store(context& ctx, bool json);

/// Deletes the outputs of a task, and prints their number and size.
exit_code free_outputs(context& ctx, const std::string& id, bool json);

} // namespace coppice
