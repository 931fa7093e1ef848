// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "storage/backup/backup_file.hpp"

#include <string>

namespace coppice {

/// Adds to a backup the chunk files that its tables refer to. Prints errors.
/// @param lost Receives a message about the chunks that no manager has any
///             more.
exit_code back_up_chunks(context& ctx, backup_writer& out, std::string& lost);

} // namespace coppice
