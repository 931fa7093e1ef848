// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/launcher/command_child.hpp"
#include "proto/launcher.pb.h"

#include <string>
#include <vector>

namespace coppice {

/// Returns copies of /etc/passwd and /etc/group with an entry for a user who
/// has no account. ssh, whoami and Java need one.
std::vector<private_file> account_files_for(const proto::CommandUser& user,
                                            const std::string& home);

} // namespace coppice
