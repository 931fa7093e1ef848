// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/restart_scan.hpp"
#include "proto/command.pb.h"

#include <cstdint>
#include <optional>

namespace coppice {

/// Lists the newest restart files and outputs of a rank whose command has
/// ended, so that the gang can warn of those that rank 0 does not have. Other
/// ranks list only what they have written.
std::optional<proto::WrittenFiles>
list_written_files(const attempt_context& at, const proto::TaskFiles& files,
                   uint32_t rank);

} // namespace coppice
