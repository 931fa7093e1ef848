// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <filesystem>

// The verbs of `coppice tls` that give this machine a credential.

namespace coppice {

/// @param config The node's config file; empty for that of the package.
exit_code create_credential(context& ctx, const std::filesystem::path& config);

/// @param config As above; for an invited node only.
exit_code join_cluster(context& ctx, const host_port& manager,
                       const proto::Invitation& invitation,
                       const std::filesystem::path& config);

} // namespace coppice
